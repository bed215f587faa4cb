using Ordo.Primitives;

namespace Ordo.Transfer.Core.Classic;

/// <summary>One client's file at the receiver.</summary>
internal sealed class ClassicSession(long id, Peer from, ClassicStart start)
{
    public long Id { get; } = id;

    public Peer From { get; } = from;

    public ClassicStart Start { get; } = start;

    /// <summary>The number of the message that is waited for.</summary>
    public long Next { get; set; } = start.Sequence + 1;

    /// <summary>How many bytes are taken over.</summary>
    public long Received { get; set; }

    public SessionStage Stage { get; set; }

    public bool IsAcknowledged { get; set; }

    /// <summary>When it is removed unless something happens before.</summary>
    public Instant Deadline { get; set; }

    /// <summary>When it is looked at: at its deadline, or before.</summary>
    public Instant Scheduled { get; set; }

    /// <summary>When its start came again though data had come; never again since the last data.</summary>
    public Instant StartedAgain { get; set; } = Instant.Never;

    /// <summary>
    /// Acknowledges the last message of the client's file before this one, if that was lost; -1 when there was none.
    /// </summary>
    public long NextOfFinished { get; set; } = -1;

    /// <summary>Whether nothing but the start has come.</summary>
    public bool IsFresh => Received == 0 && Next == Start.Sequence + 1;

    public bool IsWhole => Received == Start.TotalSize;
}

/// <summary>How far a session has come.</summary>
internal enum SessionStage
{
    /// <summary>Bytes are missing.</summary>
    Open,

    /// <summary>All bytes are there, and the disk has not yet said that the file stands.</summary>
    Storing,

    /// <summary>The file stands.</summary>
    Finished,
}
