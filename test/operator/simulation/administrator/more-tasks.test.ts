// @test {"releaseOnly": true}

import { testTasks } from './task-tests.ts';

testTasks(1);
