/** Profiles the main thread through an in-process inspector session, which opens no debugger port. */
import { LimitError } from '../admission/limit-error.ts';

const SAMPLING_INTERVAL_MICROSECONDS = 5000;

let isRecording = false;

/** Records until `wait` resolves, and returns the content of a `.cpuprofile` file. @throws RequestError */
export async function recordCpuProfile(wait: () => Promise<void>): Promise<object> {
  const { Session } = await import('node:inspector/promises');
  if (isRecording)
    throw new LimitError('overloaded', 'a CPU profile is already being recorded: retry later', 'diagnostics');
  const session = new Session();
  session.connect();
  isRecording = true;
  try {
    await session.post('Profiler.enable');
    await session.post('Profiler.setSamplingInterval', { interval: SAMPLING_INTERVAL_MICROSECONDS });
    await session.post('Profiler.start');
    await wait();
    return (await session.post('Profiler.stop')).profile;
  } finally {
    session.disconnect();
    isRecording = false;
  }
}
