namespace Ordo.Transfer.Core.StopAndWait;

/// <summary>What a <see cref="StopAndWaitReceiver"/> may be told otherwise.</summary>
internal sealed record StopAndWaitReceiverOptions
{
    /// <summary>The published server's buffer.</summary>
    public const int DefaultMaxDatagramSize = 1024;

    /// <summary>Senders at a time: each costs some hundred bytes here and an open file.</summary>
    public const int DefaultMaxSessions = 256;

    /// <summary>The largest datagram that is taken, header and data together.</summary>
    public int MaxDatagramSize { get; init; } = DefaultMaxDatagramSize;

    /// <summary>How many sessions there may be, with those of another protocol.</summary>
    public int MaxSessions { get; init; } = DefaultMaxSessions;

    /// <summary>Whether the mark of a start is answered by a mark: the shell can then go on in fast mode.</summary>
    public bool SupportsFastMode { get; init; }

    /// <summary>
    /// Whether files are taken only in the fast mode, as this protocol has no keys; marked senders are told to use it.
    /// </summary>
    public bool RequiresEncryptionKey { get; init; }
}
