using Ordo.CommandLine;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>Sends files by the mode that the other side knows, and says what became of them.</summary>
/// <param name="port">The port, which belongs to the calling thread.</param>
/// <param name="json">Whether results are lines of JSON.</param>
internal sealed class FileSender(
    UdpSocket port,
    PeerEndPoint server,
    HostAndPort address,
    SenderConsole console,
    bool json
)
{
    private readonly SendResultPrinter _resultPrinter = new(console, json);

    /// <summary>Sends files. It takes the calling thread.</summary>
    /// <param name="isStopAndWait">Whether to speak only the classic protocol.</param>
    /// <param name="options">
    /// How to send in the fast mode; with a key nothing is said by the classic protocol, which has none.
    /// </param>
    /// <exception cref="CommandException">
    /// Some could not be sent, or it was ended; what is sent of the others is told.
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
                $"stopped; {_resultPrinter.StoredFileCount} of {items.Count} files are stored, send the same again to go on."
            );
        }

        _resultPrinter.ReportErrorsAndThrowIfAny();
    }

    private void SendFilesWithStopAndWait(IReadOnlyList<SendItem> items, CancellationToken stop)
    {
        if (items.FirstOrDefault(item => item.IsTooLongForStopAndWait) is { } tooLong)
        {
            throw new CommandException(
                $"'{tooLong.RemoteName}' is too long a name for the classic protocol: give one of at most {SendItem.MaxStopAndWaitNameBytes} bytes.",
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
    /// Begins as a classic sender that shows it could do more; if the server can, too, all files go by the fast mode.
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
