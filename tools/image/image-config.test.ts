/** Tests that the release image has the same runtime configuration as the image that the Dockerfile builds. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { imageConfig, imageLabels } from './image-config.ts';

const dockerfile = readFileSync(path.join(import.meta.dirname, '../../Dockerfile'), 'utf8');
const lastStage = dockerfile.slice(dockerfile.lastIndexOf('\nFROM ')).replaceAll(/\\\n\s*/g, '');

/** The arguments of the only Dockerfile line that starts with this instruction. */
function argumentOf(instruction: string): string {
  const lines = [...lastStage.matchAll(new RegExp(`^${instruction} (.*)$`, 'gm'))];
  assert.equal(lines.length, 1, instruction);
  return lines[0]![1]!;
}

test('the user, working directory, environment, ports and commands match the Dockerfile', () => {
  assert.deepEqual(imageConfig, {
    User: argumentOf('USER'),
    WorkingDir: argumentOf('WORKDIR'),
    Env: argumentOf('ENV').split(' '),
    ExposedPorts: Object.fromEntries(
      argumentOf('EXPOSE')
        .split(' ')
        .map((port) => [`${port}/tcp`, {}]),
    ),
    Entrypoint: JSON.parse(argumentOf('ENTRYPOINT')),
    Cmd: JSON.parse(argumentOf('CMD')),
  });
});

test('the labels match the Dockerfile, except for its base image label', () => {
  const labels = Object.fromEntries(
    [...argumentOf('LABEL').matchAll(/(\S+)="([^"]*)"/g)].map(([, name, value]) => [name!, value!]),
  );
  const { 'org.opencontainers.image.base.name': _, ...rest } = labels;
  assert.deepEqual(imageLabels, rest);
});
