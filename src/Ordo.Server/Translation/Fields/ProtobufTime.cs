using Google.Protobuf.WellKnownTypes;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Converts between the milliseconds of the state machine and protobuf's types.</summary>
/// <remarks>Unlike protobuf's own conversions, these accept every value that a client can send.</remarks>
internal static class ProtobufTime
{
    private const int NanosPerMs = 1_000_000;

    public static long ToMs(this Duration duration) =>
        Combine(duration.Seconds, (long)Math.Ceiling((double)duration.Nanos / NanosPerMs));

    /// <summary>
    /// Converts a time to Unix milliseconds, rounding down. The times of messages are rounded down too. If this method
    /// rounded up, a read of the messages since 10.5 ms would miss one that was published at 10.7 ms and stored as 10
    /// ms.
    /// </summary>
    public static long ToUnixMs(this Timestamp time) => Combine(time.Seconds, time.Nanos / NanosPerMs);

    public static Duration ToDuration(long ms) => new() { Seconds = ms / 1000, Nanos = (int)(ms % 1000) * NanosPerMs };

    public static Timestamp ToTimestamp(long unixMs)
    {
        var (seconds, ms) = Math.DivRem(Math.Clamp(unixMs, 0, CommandCodec.MaxUnixTimeMs), 1000);
        return new Timestamp { Seconds = seconds, Nanos = (int)ms * NanosPerMs };
    }

    public static Timestamp? ToTimestampUnlessZero(long unixMs) => unixMs == 0 ? null : ToTimestamp(unixMs);

    private static long Combine(long seconds, long ms) =>
        (long)Int128.Clamp(((Int128)seconds * 1000) + ms, Duration.MinSeconds * 1000, Duration.MaxSeconds * 1000);
}
