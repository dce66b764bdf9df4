/** The program of the thread that judge-thread.ts starts. It judges one history and posts one result. */

import { parentPort, workerData } from 'node:worker_threads';
import { judgeHistory } from '../../history/judge.ts';
import { parseHistory } from '../../history/read.ts';
import { linesOf } from '../../history/source.ts';
import { awakeNow, watchSuspensions } from '../../io/suspension.ts';
import type { JudgeJob, JudgeReply } from './judge-thread.ts';

function judge({ bytes, only, timeoutMs }: JudgeJob): JudgeReply {
  // `awakeNow` leaves out the time in which the machine sleeps, so that such a pause does not use up the timeout.
  watchSuspensions();
  const beganMs = awakeNow();
  const parsed = parseHistory(linesOf(bytes));
  if (!parsed.ok) return { kind: 'refused', message: parsed.message };
  const shouldStop = () => awakeNow() - beganMs > timeoutMs;
  return { kind: 'judged', judgement: judgeHistory(parsed.value, only === null ? { shouldStop } : { shouldStop, only }) };
}

function judgeOrRefuse(job: JudgeJob): JudgeReply {
  try {
    return judge(job);
  } catch (error) {
    if (error instanceof TypeError && 'code' in error && error.code === 'ERR_ENCODING_INVALID_ENCODED_DATA') {
      return { kind: 'refused', message: 'the file is not valid UTF-8: save or convert it as UTF-8' };
    }
    throw error;
  }
}

parentPort?.postMessage(judgeOrRefuse(workerData as JudgeJob));
