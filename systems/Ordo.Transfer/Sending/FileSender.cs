using Ordo.CommandLine;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>Selects a protocol, sends the files and prints the results.</summary>
/// <param name="port">A socket that the calling thread owns.</param>
/// <param name="json">Whether to print the results as JSON lines.</param>
internal sealed class FileSender(
    UdpSocket port,
    PeerEndPoint server,
    HostAndPort address,
    SenderConsole console,
    bool json
)
{
    private readonly SendResultPrinter _resultPrinter = new(console, json);

    /// <summary>Sends the files, and blocks until the transfer ends.</summary>
    /// <param name="isStopAndWait">Whether to use only the stop-and-wait protocol.</param>
    /// <param name="options">
    /// The fast-mode options. If they contain an encryption key, the sender starts directly in fast mode, because the
    /// message that negotiates the protocol is not encrypted.
    /// </param>
    /// <exception cref="CommandException">
    /// A file could not be sent, or the transfer was canceled. The results of the other files are printed before the
    /// exception is thrown.
    /// </exception>
    public void Run(IReadOnlyList<SendItem> items, bool isStopAndWait, FastSendOptions options, CancellationToken stop)
    {
        try
        {
            if (isStopAndWait)
            {
                SendFilesWithStopAndWait(items, stop);
            }
            else if (options.EncryptionKey is not null)
            {
                SendFast(items, options, stop);
            }
            else
            {
                SendFilesWithModeNegotiation(items, options, stop);
            }
        }
        catch (CommandException exception)
        {
            _resultPrinter.ReportAborted(items, exception.Message);
            throw;
        }
        catch (OperationCanceledException)
        {
            _resultPrinter.ReportAborted(items, "stopped");
            throw new CommandException(
                $"Stopped after {_resultPrinter.StoredFileCount} of {items.Count} files. "
                    + "Send the remaining files to continue."
            );
        }

        _resultPrinter.ReportErrorsAndThrowIfAny();
    }

    private void SendFilesWithStopAndWait(IReadOnlyList<SendItem> items, CancellationToken stop)
    {
        if (items.FirstOrDefault(item => item.IsTooLongForStopAndWait) is { } tooLong)
        {
            throw new CommandException(
                $"The name '{tooLong.RemoteName}' is too long for the stop-and-wait protocol. "
                    + $"Use at most {SendItem.MaxStopAndWaitNameBytes} bytes.",
                CommandException.UsageExitCode
            );
        }

        StopAndWaitBatchSender.EnsureUniqueNames(items);
        var stopAndWait = CreateStopAndWaitBatchSender();
        foreach (var item in items)
        {
            stopAndWait.SendFile(item, supportsFastMode: false, stop);
        }
    }

    /// <summary>
    /// Offers fast mode in a stop-and-wait start message. If the server accepts, all files are sent in fast mode.
    /// </summary>
    private void SendFilesWithModeNegotiation(
        IReadOnlyList<SendItem> items,
        FastSendOptions options,
        CancellationToken stop
    )
    {
        var stopAndWait = CreateStopAndWaitBatchSender();
        var next = 0;
        StopAndWaitSenderAction? outcome = null;
        while (outcome is null && next < items.Count)
        {
            outcome = stopAndWait.SendFile(items[next++], supportsFastMode: true, stop);
        }

        if (outcome == StopAndWaitSenderAction.UpgradeToFastMode)
        {
            _resultPrinter.ClearErrors();
            SendFast(items, options, stop);
            return;
        }

        StopAndWaitBatchSender.EnsureUniqueNames(items);
        foreach (var item in items.Skip(next))
        {
            stopAndWait.SendFile(item, supportsFastMode: false, stop);
        }
    }

    private void SendFast(IReadOnlyList<SendItem> items, FastSendOptions options, CancellationToken stop)
    {
        var startedAt = MonotonicClock.Now;
        var loop = new FastSendLoop(port, server, items, options, console);
        try
        {
            loop.Run(stop);
        }
        finally
        {
            console.ClearProgress();
            _resultPrinter.ReportFastModeResults(items, loop.Results, startedAt);
        }
    }

    private StopAndWaitBatchSender CreateStopAndWaitBatchSender() =>
        new(port, server, address, console, _resultPrinter);
}
