using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>How files are received in the fast mode.</summary>
internal sealed record FastReceiverOptions
{
    /// <summary>
    /// The least memory a session is given: a few round trips of an ordinary link. With less left no more are begun.
    /// </summary>
    public const int MinReceiveWindow = 256 << 10;

    /// <summary>The most memory of one session: at a round trip of 100 ms this is 160 MB/s.</summary>
    public const int MaxReceiveWindow = 16 << 20;

    /// <summary>The key that both sides have; null when there is none.</summary>
    public PreSharedKey? EncryptionKey { get; init; }

    /// <summary>How many sessions there may be at once, with those of the classic protocol.</summary>
    public int MaxSessions { get; init; } = 64;

    /// <summary>The memory of all sessions together, in bytes.</summary>
    public int TotalReceiveWindowBytes { get; init; } = 64 << 20;

    /// <summary>For how many sessions at once the memory is enough.</summary>
    public int MaxSessionsByMemory
    {
        get
        {
            var sessions = 0;
            for (
                long availableMemory = TotalReceiveWindowBytes;
                ComputeReceiveWindow(availableMemory) >= MinReceiveWindow;
                availableMemory -= ComputeReceiveWindow(availableMemory)
            )
            {
                sessions++;
            }

            return sessions;
        }
    }

    /// <summary>
    /// How long to wait at the end for files that are being stored, so that the program mostly ends within 5 s.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>After how long a session whose sender says nothing is given up.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// The memory for one more session: a quarter of what is left, and the least one as long as there is that.
    /// </summary>
    public static int ComputeReceiveWindow(long availableMemory) =>
        (int)
            Math.Clamp(Math.Max(availableMemory / 4, Math.Min(availableMemory, MinReceiveWindow)), 0, MaxReceiveWindow);
}
