import type { Mutant } from '@commitlog/simulation/mutants';

/** The first seeds catch these. The others take 16 to 21 seeds. */
const quick = ['higher-epoch-refused', 'epoch-registered-twice', 'registration-not-proposed'];

function planted(name: string, trap: string, file: string, find: string, replace: string): Mutant {
  return { name: `kafka-${name}`, trap, isRare: !quick.includes(name), patches: [{ file, find, replace }] };
}

const leaderState = 'replicated-log/src/append/leader-state.ts';

/** Planted bugs in the rules for producers that register themselves. */
export const kafkaMutants: readonly Mutant[] = [
  planted(
    'epoch-begins-anywhere',
    'the second batch registers a producer whose first batch is missing',
    leaderState,
    'if (isNew && isFirst)',
    'if (isNew)',
  ),
  planted(
    'higher-epoch-refused',
    'a producer cannot raise its epoch itself',
    leaderState,
    'epoch > known.epoch',
    'false',
  ),
  planted(
    'epoch-registered-twice',
    'a retry of the first batch registers its epoch again, and the sequences are forgotten',
    leaderState,
    'epoch > known.epoch',
    'epoch >= known.epoch',
  ),
  planted(
    'lower-epoch-registered',
    'a late first batch brings its former epoch back',
    leaderState,
    'epoch > known.epoch',
    'epoch !== known.epoch',
  ),
  planted(
    'id-of-another-subject-taken',
    'a higher epoch takes an id from its subject',
    leaderState,
    'known.subject === subject && epoch',
    'epoch',
  ),
  planted(
    'opened-id-taken',
    'a batch registers the id of an opened producer',
    leaderState,
    'if (!isSelfChosen(id))',
    'if (false)',
  ),
  planted(
    'registered-before-the-checks',
    'a batch that is refused later has raised the epoch in the view of the leader',
    leaderState,
    '    if (isNew && isFirst)',
    "    if (isNew && isFirst) this.#producers.opened({ id, epoch, subject, name: '' }, 0);\n    if (isNew && isFirst)",
  ),
  planted(
    'registration-in-flight-is-unknown',
    'a producer is unknown until its registration has a position',
    leaderState,
    'if (item.registration?.id) item.applyTo(this.#producers);',
    '',
  ),
  planted(
    'registration-applied-after-its-batches',
    'the position of a registration erases the batches that were proposed with it',
    leaderState,
    'item.registration?.id === 0 &&',
    'item.registration !== undefined &&',
  ),
  planted(
    'sequence-does-not-wrap',
    'the batch after the last sequence is taken for an old one',
    leaderState,
    'if (known?.epoch === producerEpochOf(batch)) {',
    'if (false) {',
  ),
  planted(
    'wrap-keeps-the-checksum',
    'the header gets the wider sequence, and keeps its checksum',
    'record/src/stamp.ts',
    'rewriteUint32(batch, fieldAt.baseSequence, baseSequence);',
    '0 * rewriteUint32(batch, fieldAt.baseSequence, baseSequence);',
  ),
  planted(
    'registration-not-proposed',
    'the first batch is appended without its registration',
    'replicated-log/src/append/appender.ts',
    'if (first !== undefined) addTo(',
    'if (false) addTo(',
  ),
];
