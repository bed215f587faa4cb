using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>What a client asks to be ordered. Each feature's folder holds its own commands.</summary>
public abstract record Command
{
    private protected Command() { }

    internal abstract CommandKind Kind { get; }

    /// <summary>How many bytes of a user's it carries, besides fields that are never long.</summary>
    public virtual long PayloadSizeBytes => 0;

    /// <summary>The feature level from which on it may be ordered.</summary>
    public int RequiredFeatureLevel => FeatureLevel.GetRequiredLevel(Kind);

    /// <summary>
    /// One line that says which field is wrong and what is allowed, or null when the command can be ordered.
    /// </summary>
    public abstract string? Validate();

    internal void WriteTo(ByteWriter writer)
    {
        writer.WriteByte((byte)Kind);
        WriteFields(writer);
    }

    internal abstract void WriteFields(ByteWriter writer);
}

/// <summary>The kinds of commands as they stand in the log. A number is never given to another kind.</summary>
internal enum CommandKind : byte
{
    NextIds = 1,
    CreateSequence = 2,
    RemoveSequence = 3,
    SetKeyRetention = 4,
    ReleaseFence = 5,
    OpenSession = 16,
    CloseSession = 17,
    RaiseFeatureLevel = 32,
    Publish = 48,
    SetTopic = 49,
    RemoveTopic = 50,
    SetConsumerOffset = 51,
    SkipMessage = 52,
    CheckpointPart = 53,
    SealCheckpoint = 54,
    SetAccess = 64,
    CreateRegister = 80,
    SetFormat = 81,
    IssueNumbers = 82,
    VoidNumber = 83,
    ClosePeriod = 84,
    ArchiveNumbers = 85,
    ReleaseRegisterFence = 86,
    SetQuotas = 96,
}
