using Ordo.CommandLine;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>Prints one JSON line for each stored or failed file.</summary>
internal sealed class JsonReceiverReporter(Action<string> print, Action<string> warn) : IReceiverReporter
{
    private const string InterruptedEventName = "interrupted";

    public void OnReady()
    {
        // The JSON output has no event for startup.
    }

    public void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    )
    {
        // A client replaces its session by starting another transfer. Report that as a failure only if the old session
        // had received data.
        if (
            sessionEvent == StopAndWaitSessionEvent.TimedOut
            || (sessionEvent == StopAndWaitSessionEvent.Replaced && received > 0)
        )
        {
            var reason =
                sessionEvent == StopAndWaitSessionEvent.TimedOut
                    ? "the sender stopped responding"
                    : "the sender started another transfer before finishing this one";
            print(
                JsonText.Serialize(
                    new
                    {
                        @event = InterruptedEventName,
                        name = start.FileName,
                        received,
                        size = start.FileSize,
                        from = $"{from.FormatAddress()}:{from.Port}",
                        reason,
                    }
                )
            );
        }
    }

    public void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode) =>
        print(
            JsonText.Serialize(
                new
                {
                    @event = "stored",
                    name,
                    requestedName,
                    size,
                    from = $"{from.FormatAddress()}:{from.Port}",
                }
            )
        );

    public void OnFileFailed(FileFailureKind kind, PeerEndPoint from, string requestedName, long size, string reason)
    {
        print(
            JsonText.Serialize(
                new
                {
                    @event = GetEventName(kind),
                    name = requestedName,
                    size,
                    from = $"{from.FormatAddress()}:{from.Port}",
                    reason,
                }
            )
        );
        if (kind != FileFailureKind.Interrupted)
        {
            Warn(kind.FormatMessage(from, requestedName, reason));
        }
    }

    public static string FormatDroppedLinesNotice(long lines) =>
        JsonText.Serialize(new { @event = "lines-dropped", lines });

    private static string GetEventName(FileFailureKind kind) =>
        kind switch
        {
            FileFailureKind.Rejected => "rejected",
            FileFailureKind.WriteFailed => "failed",
            FileFailureKind.DigestMismatch => "digest-mismatch",
            _ => InterruptedEventName,
        };

    public void Warn(string line) => warn(line);
}
