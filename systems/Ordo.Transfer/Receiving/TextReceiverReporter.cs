using System.Globalization;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>Prints what a receiver tells, in the lines of the published server.</summary>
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
                        $"{from.FormatAddress()}:{from.Port} began anew after {received} of {start.FileSize} bytes of '{start.FileName}', which are dropped."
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
                name == requestedName ? "" : $"; there is a '{LineSanitizer.Sanitize(requestedName)}' already";
            print(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"'{LineSanitizer.Sanitize(name)}' is received: {size} bytes from {from.FormatAddress()}:{from.Port}{conflictNote}."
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
                $"'{LineSanitizer.Sanitize(requestedName)}' is there already: the new file is '{LineSanitizer.Sanitize(name)}'."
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

    /// <summary>The line that stands for lines nobody has read in time.</summary>
    public static string FormatDroppedLinesNotice(long lines) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"ordo: {lines} lines before were left out, since nobody read them in time."
        );

    public void Warn(string line) => warn(line);

    /// <summary>Prints lines that belong together, between which no other thread's come.</summary>
    private void Print(params ReadOnlySpan<string> lines) => print(string.Join(Environment.NewLine, lines));
}
