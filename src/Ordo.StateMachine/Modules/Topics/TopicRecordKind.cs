namespace Ordo.StateMachine;

/// <summary>The kinds of records in the snapshot section for topics, in the order in which they are written.</summary>
internal enum TopicRecordKind : byte
{
    Topic = 1,
    Message = 2,
    Consumer = 3,
    SkippedMessage = 4,
    CheckpointPart = 5,
    CheckpointSeal = 6,
}
