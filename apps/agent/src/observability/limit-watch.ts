import type { Alarm, AlarmWatch, LimitUse } from '@commitlog/cluster';

/** A node warns from this share of a limit on. */
const warningShare = 0.8;

/** Warns before a limit is reached. */
export function limitWatch(uses: () => readonly LimitUse[]): AlarmWatch {
  return {
    logging: { headline: 'a limit is near', ended: 'no limit is near any more' },
    alarms: () =>
      uses()
        .filter(({ used, max }) => used >= warningShare * max)
        .map(alarmOf),
  };
}

function alarmOf({ what, used, max, advice }: LimitUse): Alarm {
  const message = `There are ${used.toLocaleString('en-US')} of at most ${max.toLocaleString('en-US')} ${what}. ${advice()}`;
  return { kind: 'near-limit', subject: what, message, isWarning: true };
}
