/**
 * The page of `kvctl playground`, `kvctl dashboard` and of recordings. The data that kvctl has put into it select the cluster;
 * without any, it is a simulated one.
 */
import { dashboardMode } from './dashboard.ts';
import { playgroundMode } from './playground.ts';
import { recordingMode } from './recording.ts';
import { type PageMode, start } from './start.ts';

function chooseWay(): PageMode {
  if (document.documentElement.dataset['source'] === 'dashboard') return dashboardMode();
  const recording = document.getElementById('recording')?.textContent;
  return recording === undefined ? playgroundMode() : recordingMode(JSON.parse(recording));
}

start(chooseWay());
