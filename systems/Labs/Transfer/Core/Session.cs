using Ordo.Primitives;

namespace Ordo.Systems.Labs.Transfer.Core;

internal enum SessionState
{
    Receiving,

    /// <summary>All bytes have arrived, but the file is not yet durable.</summary>
    Storing,

    /// <summary>The session remains only to repeat its last acknowledgment.</summary>
    Finished,
}

/// <summary>What the server knows about one client's transfer.</summary>
internal sealed class Session(ClientAddress client, StartMessage start)
{
    public ClientAddress Client => client;

    public StartMessage Start => start;

    public SessionState State { get; set; }

    public Instant ExpiresAt { get; set; }

    public long NextSequenceNumber { get; set; } = start.SequenceNumber + 1;

    public long ReceivedBytes { get; set; }

    public long MissingBytes => start.FileSize - ReceivedBytes;

    /// <summary>The data that is not yet in the file, by sequence number.</summary>
    public Dictionary<long, ReadOnlyMemory<byte>> Buffered { get; } = [];

    public bool HasData => NextSequenceNumber > start.SequenceNumber + 1 || Buffered.Count > 0;
}
