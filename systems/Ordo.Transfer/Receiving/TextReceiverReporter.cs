using System.Globalization;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>
/// Prints receiver events as text. Stop-and-wait events use the fixed lines in
/// <see cref="StopAndWaitServerConsoleText"/>.
/// </summary>
internal sealed class TextReceiverReporter(Action<string> print, Action<string> warn) : IReceiverReporter
{
    public void OnReady() => print(StopAndWaitServerConsoleText.ServerReadyLine);

    public void OnStopAndWaitSessionEvent(
        StopAndWaitSessionEvent sessionEvent,
        PeerEndPoint from,
        StopAndWaitStartMessage start,
        long received
    )
    {
        switch (sessionEvent)
        {
            case StopAndWaitSessionEvent.Started:
                Print(
                    StopAndWaitServerConsoleText.FormatStartMessageReceived(from),
                    StopAndWaitServerConsoleText.FormatFileName(start.FileName),
                    StopAndWaitServerConsoleText.FormatTotalSize(start.FileSize)
                );
                break;
            case StopAndWaitSessionEvent.DuplicateReceived:
                print(StopAndWaitServerConsoleText.DuplicateReceivedLine);
                break;
            case StopAndWaitSessionEvent.Progress:
                print(StopAndWaitServerConsoleText.FormatProgress(received, start.FileSize));
                break;
            case StopAndWaitSessionEvent.TimedOut:
                print(StopAndWaitServerConsoleText.FormatTimedOut(from));
                break;
            default:
                Warn(
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"Discarded '{start.FileName}' after {received} of {start.FileSize} bytes "
                            + $"because {from.FormatAddress()}:{from.Port} started a new transfer."
                    )
                );
                break;
        }
    }

    public void OnFileStored(PeerEndPoint from, string requestedName, string name, long size, bool isFastMode)
    {
        if (isFastMode)
        {
            var conflictNote =
                name == requestedName ? "" : $". '{LineSanitizer.Sanitize(requestedName)}' already exists";
            print(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Received '{LineSanitizer.Sanitize(name)}' ({size} bytes) "
                        + $"from {from.FormatAddress()}:{from.Port}{conflictNote}."
                )
            );
        }
        else if (name == requestedName)
        {
            print(StopAndWaitServerConsoleText.DownloadCompleteLine);
        }
        else
        {
            Print(
                StopAndWaitServerConsoleText.DownloadCompleteLine,
                $"Stored the file as '{LineSanitizer.Sanitize(name)}' "
                    + $"because '{LineSanitizer.Sanitize(requestedName)}' already exists."
            );
        }
    }

    public void OnFileFailed(FileFailureKind kind, PeerEndPoint from, string requestedName, long size, string reason)
    {
        if (kind != FileFailureKind.Interrupted)
        {
            Warn(kind.FormatMessage(from, requestedName, reason));
        }
    }

    public static string FormatDroppedLinesNotice(long lines) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"ordo: Dropped {lines} output lines because the output was not read fast enough."
        );

    public void Warn(string line) => warn(line);

    /// <summary>Prints several lines in one call, so that other threads cannot interleave their output.</summary>
    private void Print(params ReadOnlySpan<string> lines) => print(string.Join(Environment.NewLine, lines));
}
