using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// One record of the state: the unit of hash and image. Its bytes are canonical, so equal states have equal bytes.
/// </summary>
internal interface IStateRecord
{
    /// <summary>Writes the kind and then the fields.</summary>
    void WriteTo(ByteWriter writer);
}

/// <summary>
/// The kinds of records, in the order in which an image holds them. A number is never given to another kind.
/// </summary>
internal enum RecordKind : byte
{
    None = 0,
    ApplyProgress = 1,
    LastAppliedCommand = 2,
    Sequence = 3,
    SequenceIdempotencyKey = 4,
    Session = 5,
    StoredResponse = 6,
    RemovedSequence = 7,
    FeatureLevel = 8,
    Topic = 9,
    Message = 10,
    TopicIdempotencyKey = 11,
    Consumer = 12,
    SkippedMessage = 13,
    CheckpointPart = 14,
    CheckpointSeal = 15,
    ClusterConfiguration = 16,
    User = 17,
    RestoreFence = 19,
    Register = 20,
    NumberFormat = 21,
    RegisterPeriod = 22,
    IssuedNumber = 23,
    VoidedNumber = 24,
    Quotas = 25,
    UserRevocation = 26,
    EndOfSnapshot = 255,
}
