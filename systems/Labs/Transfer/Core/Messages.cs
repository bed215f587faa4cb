namespace Ordo.Systems.Labs.Transfer.Core;

/// <summary>The content of one datagram.</summary>
internal abstract record Message
{
    /// <summary>Whether the bars have no spaces around them, as in <c>a|2</c>.</summary>
    public bool IsCompact { get; init; }
}

/// <summary><c>s | seqno0 | filename | total_size</c></summary>
/// <param name="OffersWindow">
/// Is written as a zero before the size. The original server reads the same size, whereas another field would crash it.
/// </param>
internal sealed record StartMessage(long SequenceNumber, string FileName, long FileSize, bool OffersWindow = false)
    : Message;

/// <summary><c>d | seqno | data_bytes</c></summary>
internal sealed record DataMessage(long SequenceNumber, ReadOnlyMemory<byte> Bytes) : Message;

/// <summary><c>a | next_seqno | buf_size</c>, followed by <c>| window</c> if the client offered a window.</summary>
/// <param name="BufferSize">The largest datagram that the server accepts, including its header.</param>
/// <param name="Window">The largest window that the server accepts, in messages.</param>
internal sealed record StartAck(long NextSequenceNumber, long BufferSize, long? Window = null) : Message;

/// <summary><c>a | next_seqno</c>, followed by <c>| got seqno</c> for a message that arrived early.</summary>
/// <param name="NextSequenceNumber">The server has every message before this one.</param>
/// <param name="EarlySequenceNumber">A later message that the server also has. Only a window uses this field.</param>
internal sealed record DataAck(long NextSequenceNumber, long? EarlySequenceNumber = null) : Message;
