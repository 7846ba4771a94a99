// The checks of arguments that are instances of the SDK's classes.

import { is } from './checks.js';
import { Resource } from './kubernetes.js';
import { Result } from './result.js';

export const KIND = is('a kind, such as kubernetes.SECRET or new kubernetes.Resource(…)', (value) => value instanceof Resource);
export const RESULT = is('a Result', (value) => value instanceof Result);
