using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>
/// Sends files sequentially with the stop-and-wait protocol. An unreadable file does not stop the others.
/// </summary>
/// <param name="port">A socket that the calling thread owns.</param>
internal sealed class StopAndWaitBatchSender(
    UdpSocket port,
    PeerEndPoint server,
    HostAndPort address,
    SenderConsole console,
    SendResultPrinter report
)
{
    /// <summary>
    /// How many files in a row must time out before the server is considered down. One timeout is not enough, because a
    /// server rejects a file by not responding.
    /// </summary>
    private const int MaxConsecutiveFileTimeouts = 3;

    /// <summary>
    /// How many more files may time out without ending the whole transfer. Until the server stores its first file, the
    /// count is zero and any timeout ends the transfer.
    /// </summary>
    private int _remainingAllowedFileTimeouts;

    /// <summary>
    /// Checks for name conflicts. The stop-and-wait protocol has no directories, so <c>a/x</c> and <c>b/x</c> can both
    /// become <c>x</c>.
    /// </summary>
    /// <exception cref="CommandException">Several files have the same name.</exception>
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
                $"{duplicates.Count()} files are named '{duplicates.Key}'. Their names would collide on the "
                    + "receiver, because the stop-and-wait protocol does not support directories. Send the files "
                    + "separately under different names."
            );
        }
    }

    /// <summary>Sends one file.</summary>
    /// <param name="supportsFastMode">Whether to offer fast mode to the server.</param>
    /// <returns>
    /// <c>Done</c> on success, null if this file failed, or <c>UpgradeToFastMode</c> if the caller must send the file
    /// in fast mode instead.
    /// </returns>
    /// <exception cref="CommandException">The server is unresponsive or its buffer is too small.</exception>
    /// <exception cref="OperationCanceledException">The transfer was canceled.</exception>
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
                $"Failed to send '{item.LocalPath}'. The receiver at {address} reported a maximum datagram "
                    + "size that is too small to carry file data. Increase the receiver's buffer size."
            );
        }

        if (outcome == StopAndWaitSenderAction.TimedOut)
        {
            var error =
                $"Failed to send '{item.LocalPath}' because {address} did not respond. "
                + "Check that the receiver is running on that port and allows the file's name and size.";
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
                $"'{item.LocalPath}' grew during the transfer. Only its first {file.Length} bytes were sent."
            );
        }

        _remainingAllowedFileTimeouts = MaxConsecutiveFileTimeouts - 1;
        report.ReportStopAndWaitFileStored(item, file.Length, startedAt);
        return outcome;
    }
}
