using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>
/// Sends files one after the other by the classic protocol; one that cannot be read does not stop the others.
/// </summary>
/// <param name="port">The port, which belongs to the calling thread.</param>
internal sealed class StopAndWaitBatchSender(
    UdpSocket port,
    PeerEndPoint server,
    HostAndPort address,
    SenderConsole console,
    SendResultPrinter report
)
{
    /// <summary>
    /// After so many files in a row without an answer the server is taken for gone; a refused file gets none, either.
    /// </summary>
    private const int MaxConsecutiveFileTimeouts = 3;

    /// <summary>How many more files may stay unanswered: none before the server has answered for one.</summary>
    private int _remainingAllowedFileTimeouts;

    /// <summary>The classic protocol has no folders: two files of one name would meet on the server.</summary>
    /// <exception cref="CommandException">Two have one name.</exception>
    public static void EnsureUniqueNames(IReadOnlyList<SendItem> items)
    {
        if (
            items
                .GroupBy(item => item.StopAndWaitRemoteName, StringComparer.Ordinal)
                .FirstOrDefault(group => group.Count() > 1) is
            { } duplicates
        )
        {
            throw new CommandException(
                $"the classic protocol knows no folders, and {duplicates.Count()} of the files are called '{duplicates.Key}': send them one by one with names of their own."
            );
        }
    }

    /// <summary>Sends one.</summary>
    /// <param name="supportsFastMode">Whether to show that this sender can do more.</param>
    /// <returns>
    /// <c>UpgradeToFastMode</c>: the other side can do more, nothing is sent; <c>Done</c>: it is sent; null: it has a
    /// problem.
    /// </returns>
    /// <exception cref="CommandException">
    /// The server does not answer, so that there is no sense in trying the next.
    /// </exception>
    /// <exception cref="OperationCanceledException">It was ended.</exception>
    public StopAndWaitSenderAction? SendFile(SendItem item, bool supportsFastMode, CancellationToken stop)
    {
        try
        {
            using var file = SourceFile.Open(item.LocalPath);
            var startedAt = MonotonicClock.Now;
            var outcome = new StopAndWaitSendLoop(port, server, console).Run(
                file,
                item.StopAndWaitRemoteName,
                supportsFastMode,
                stop
            );
            console.ClearProgress();
            return outcome == StopAndWaitSenderAction.UpgradeToFastMode
                ? outcome
                : ReportOutcome(item, file, outcome, startedAt);
        }
        catch (SourceFileException exception)
        {
            report.AddError(item, exception.Message);
            return null;
        }
    }

    private StopAndWaitSenderAction? ReportOutcome(
        SendItem item,
        SourceFile file,
        StopAndWaitSenderAction outcome,
        Instant startedAt
    )
    {
        if (outcome == StopAndWaitSenderAction.ServerBufferTooSmall)
        {
            throw new CommandException(
                $"{address} takes datagrams so small that no byte of a file fits in: '{item.LocalPath}' is not sent."
            );
        }

        if (outcome == StopAndWaitSenderAction.TimedOut)
        {
            var error =
                $"{address} does not answer: is the receiver started, the port right, and the file one that it may take? '{item.LocalPath}' is not sent.";
            if (--_remainingAllowedFileTimeouts < 0)
            {
                throw new CommandException(error);
            }

            report.AddError(item, error);
            return null;
        }

        if (file.HasGrown)
        {
            StandardError.WriteLine(
                $"'{item.LocalPath}' grew while it was sent: the other side has its first {file.Length} bytes."
            );
        }

        _remainingAllowedFileTimeouts = MaxConsecutiveFileTimeouts - 1;
        report.ReportStopAndWaitFileStored(item, file.Length, startedAt);
        return outcome;
    }
}
