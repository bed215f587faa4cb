using System.Text;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>
/// Runs a <see cref="StopAndWaitSender"/> on a socket that the calling thread owns, and prints its status.
/// </summary>
internal sealed class StopAndWaitSendLoop(UdpSocket port, PeerEndPoint server, ISenderReporter reporter)
{
    /// <summary>Sends a file, and blocks until the transfer ends.</summary>
    /// <param name="supportsFastMode">
    /// Whether to offer fast mode. If the server accepts, the result is <c>UpgradeToFastMode</c>.
    /// </param>
    /// <param name="stop">Cancels the transfer. The caller must also interrupt the socket's wait.</param>
    /// <returns>The action that ended the transfer.</returns>
    /// <exception cref="OperationCanceledException">The transfer was canceled.</exception>
    public StopAndWaitSenderAction Run(SourceFile file, string name, bool supportsFastMode, CancellationToken stop)
    {
        var sender = new StopAndWaitSender(server, name, file.Length, supportsFastMode);
        reporter.WriteStopAndWaitStatusLine(StopAndWaitClientConsoleText.ClientStartingLine);
        var action = ExecuteAction(sender, sender.RequestStartMessageSend(MonotonicClock.Now), file);
        while (action == StopAndWaitSenderAction.Wait)
        {
            stop.ThrowIfCancellationRequested();
            port.WaitForDatagrams(MonotonicClock.MicrosecondsUntil(sender.AckDeadline));
            action = ReceiveAcksAndSendNext(sender, file, name);
            if (action == StopAndWaitSenderAction.Wait)
            {
                action = HandleAckTimeoutIfDue(sender, file);
            }
        }

        if (action == StopAndWaitSenderAction.Done)
        {
            reporter.WriteStopAndWaitStatusLine(StopAndWaitClientConsoleText.TransferCompleteLine);
        }

        return action;
    }

    /// <summary>Performs the I/O that the state machine requested.</summary>
    /// <returns><see cref="StopAndWaitSenderAction.Wait"/>, or an action that ends the transfer.</returns>
    private StopAndWaitSenderAction ExecuteAction(
        StopAndWaitSender sender,
        StopAndWaitSenderAction action,
        SourceFile file
    )
    {
        if (action == StopAndWaitSenderAction.ReadFile)
        {
            file.Read(sender.AckedBytes, sender.PayloadBuffer);
            action = sender.OnPayloadFilled(MonotonicClock.Now);
        }

        if (action != StopAndWaitSenderAction.Send)
        {
            return action;
        }

        sender.PendingDatagram.CopyTo(port.ReserveOutgoingDatagram(sender.PendingDatagram.Length, server));
        port.Flush();
        if (!sender.IsStartAcknowledged)
        {
            reporter.WriteStopAndWaitStatusLine(StopAndWaitClientConsoleText.StartMessageSentLine);
        }

        return StopAndWaitSenderAction.Wait;
    }

    private StopAndWaitSenderAction ReceiveAcksAndSendNext(StopAndWaitSender sender, SourceFile file, string name)
    {
        var count = port.ReceiveBatch();
        for (var i = 0; i < count; i++)
        {
            var datagram = port.GetReceivedDatagram(i, out var from);
            var wasStarted = sender.IsStartAcknowledged;
            var action = sender.HandleDatagram(from, datagram);
            if (action == StopAndWaitSenderAction.Wait)
            {
                continue;
            }

            reporter.WriteStopAndWaitStatusLine(Encoding.ASCII.GetString(datagram));
            if (sender.IsStartAcknowledged && !wasStarted)
            {
                reporter.WriteStopAndWaitStatusLine(StopAndWaitClientConsoleText.SendingFileLine);
            }

            reporter.ReportProgress(name, sender.AckedBytes, file.Length);
            if (ExecuteAction(sender, action, file) is var next and not StopAndWaitSenderAction.Wait)
            {
                return next;
            }
        }

        return StopAndWaitSenderAction.Wait;
    }

    private StopAndWaitSenderAction HandleAckTimeoutIfDue(StopAndWaitSender sender, SourceFile file)
    {
        var action = sender.Tick(MonotonicClock.Now);
        if (action == StopAndWaitSenderAction.Wait)
        {
            return action;
        }

        // The usual timeout message announces a retry. After the last attempt, report that no retries remain.
        reporter.WriteStopAndWaitStatusLine(
            action == StopAndWaitSenderAction.TimedOut
                ? StopAndWaitClientConsoleText.RetriesExhaustedLine
                : StopAndWaitClientConsoleText.TimeoutRetryingLine
        );
        return ExecuteAction(sender, action, file);
    }
}
