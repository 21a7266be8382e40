/** Allocates ports for programs that take a listen address. Parallel tests never get the same port. */
export { reserveFreePorts as freePorts } from '../../cli/up/free-ports.ts';
