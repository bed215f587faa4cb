namespace Ordo.StateMachine;

/// <summary>The kinds of records in the snapshot section for topics, in the order in which they are written.</summary>
internal enum TopicRecordKind : byte
{
    Topic = 1,
    Message = 2,
    TopicIdempotencyKey = 3,
    Consumer = 4,
    SkippedMessage = 5,
    CheckpointPart = 6,
    CheckpointSeal = 7,
}
