using System.Text;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>Sends a file by the classic protocol: the machine, a port and the lines of the published client.</summary>
/// <param name="port">The port, which belongs to the calling thread.</param>
internal sealed class StopAndWaitSendLoop(UdpSocket port, PeerEndPoint server, ISenderReporter reporter)
{
    /// <summary>Sends a file. It takes the calling thread.</summary>
    /// <param name="supportsFastMode">
    /// Whether to show that this sender can do more; the result is <c>UpgradeToFastMode</c> if the server can.
    /// </param>
    /// <param name="stop">Ends it; whoever cancels it wakes the port.</param>
    /// <returns>One of the steps that end a transfer.</returns>
    /// <exception cref="OperationCanceledException">It was ended.</exception>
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

    /// <summary>Does what the machine wants done.</summary>
    /// <returns><see cref="StopAndWaitSenderAction.Wait"/>, or a step that ends the transfer.</returns>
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

        // The timeout line announces a retry, so it is not printed after the last attempt.
        reporter.WriteStopAndWaitStatusLine(
            action == StopAndWaitSenderAction.TimedOut
                ? StopAndWaitClientConsoleText.RetriesExhaustedLine
                : StopAndWaitClientConsoleText.TimeoutRetryingLine
        );
        return ExecuteAction(sender, action, file);
    }
}
