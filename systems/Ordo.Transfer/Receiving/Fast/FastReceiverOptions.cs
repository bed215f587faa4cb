using Ordo.Transfer.Keys;

namespace Ordo.Transfer.Receiving.Fast;

internal sealed record FastReceiverOptions
{
    /// <summary>
    /// The smallest buffer of a session, in bytes. New sessions are rejected if less memory is available.
    /// </summary>
    public const int MinReceiveWindow = 256 << 10;

    /// <summary>The largest buffer of a session, in bytes. It is enough for 160 MB/s at an RTT of 100 ms.</summary>
    public const int MaxReceiveWindow = 16 << 20;

    /// <summary>The pre-shared key, or null to disable encryption.</summary>
    public PreSharedKey? EncryptionKey { get; init; }

    /// <summary>The maximum number of established fast-mode sessions.</summary>
    public int MaxSessions { get; init; } = 64;

    /// <summary>The maximum combined size of all sessions' buffers, in bytes.</summary>
    public int TotalReceiveWindowBytes { get; init; } = 64 << 20;

    /// <summary>The number of concurrent sessions that fit in <see cref="TotalReceiveWindowBytes"/>.</summary>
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
    /// How long shutdown waits for file writes. The default normally lets the process exit within 5 seconds.
    /// </summary>
    public TimeSpan ShutdownTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>A session is closed after this long without a packet from its sender.</summary>
    public TimeSpan IdleTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the buffer size for a new session. The size is a quarter of the available memory, kept between
    /// <see cref="MinReceiveWindow"/> and <see cref="MaxReceiveWindow"/>. If less than the minimum is available, the
    /// result is the available memory.
    /// </summary>
    public static int ComputeReceiveWindow(long availableMemory) =>
        (int)
            Math.Clamp(Math.Max(availableMemory / 4, Math.Min(availableMemory, MinReceiveWindow)), 0, MaxReceiveWindow);
}
