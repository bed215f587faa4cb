namespace Ordo.StateMachine;

/// <summary>The kinds of records in the snapshot section of the sequences, in their order.</summary>
internal enum SequenceRecordKind : byte
{
    Sequence = 1,
    SequenceIdempotencyKey = 2,
    RemovedSequence = 3,
    RestoreFence = 4,
}
