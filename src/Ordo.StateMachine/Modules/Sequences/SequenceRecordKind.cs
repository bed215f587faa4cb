namespace Ordo.StateMachine;

/// <summary>
/// The kinds of records in the snapshot section for sequences, in the order in which they are written.
/// </summary>
internal enum SequenceRecordKind : byte
{
    Sequence = 1,
    DeletedSequence = 2,
    SuspendedNames = 3,
    AutoCreateDisabled = 4,
}
