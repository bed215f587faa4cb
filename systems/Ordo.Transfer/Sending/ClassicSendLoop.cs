using System.Text;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Classic;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Sending;

/// <summary>Sends a file by the classic protocol: the machine, a port and the lines of the published client.</summary>
/// <param name="port">The port, which belongs to the calling thread.</param>
internal sealed class ClassicSendLoop(UdpPort port, Peer server, ISenderReporter reporter)
{
    /// <summary>Sends a file. It takes the calling thread.</summary>
    /// <param name="supportsFastMode">
    /// Whether to show that this sender can do more; the result is <c>UpgradeToFastMode</c> if the server can.
    /// </param>
    /// <param name="stop">Ends it; whoever cancels it wakes the port.</param>
    /// <returns>One of the steps that end a transfer.</returns>
    /// <exception cref="OperationCanceledException">It was ended.</exception>
    public ClassicSenderAction Run(SourceFile file, string name, bool supportsFastMode, CancellationToken stop)
    {
        var sender = new ClassicSender(server, name, file.Length, supportsFastMode);
        reporter.WriteClassicStatusLine(ClassicClientConsoleText.Starting);
        var action = ExecuteAction(sender, sender.SendStartMessage(MonotonicClock.Now), file);
        while (action == ClassicSenderAction.Wait)
        {
            stop.ThrowIfCancellationRequested();
            port.WaitForDatagrams(MonotonicClock.MicrosecondsUntil(sender.Deadline));
            action = ReceiveAcks(sender, file, name);
            if (action == ClassicSenderAction.Wait)
            {
                action = Tick(sender, file);
            }
        }

        if (action == ClassicSenderAction.Done)
        {
            reporter.WriteClassicStatusLine(ClassicClientConsoleText.TransferComplete);
        }

        return action;
    }

    /// <summary>Does what the machine wants done.</summary>
    /// <returns><see cref="ClassicSenderAction.Wait"/>, or a step that ends the transfer.</returns>
    private ClassicSenderAction ExecuteAction(ClassicSender sender, ClassicSenderAction action, SourceFile file)
    {
        if (action == ClassicSenderAction.ReadFile)
        {
            file.Read(sender.AckedBytes, sender.PayloadBuffer);
            action = sender.OnPayloadFilled(MonotonicClock.Now);
        }

        if (action != ClassicSenderAction.Send)
        {
            return action;
        }

        sender.PendingDatagram.CopyTo(port.GetSendBuffer(sender.PendingDatagram.Length, server));
        port.Flush();
        if (!sender.IsStartAcknowledged)
        {
            reporter.WriteClassicStatusLine(ClassicClientConsoleText.StartSent);
        }

        return ClassicSenderAction.Wait;
    }

    private ClassicSenderAction ReceiveAcks(ClassicSender sender, SourceFile file, string name)
    {
        var count = port.Receive();
        for (var i = 0; i < count; i++)
        {
            var datagram = port.GetReceivedDatagram(i, out var from);
            var wasStarted = sender.IsStartAcknowledged;
            var action = sender.HandleDatagram(from, datagram);
            if (action == ClassicSenderAction.Wait)
            {
                continue;
            }

            reporter.WriteClassicStatusLine(Encoding.ASCII.GetString(datagram));
            if (sender.IsStartAcknowledged && !wasStarted)
            {
                reporter.WriteClassicStatusLine(ClassicClientConsoleText.Sending);
            }

            reporter.ReportProgress(name, sender.AckedBytes, file.Length);
            if (ExecuteAction(sender, action, file) is var next and not ClassicSenderAction.Wait)
            {
                return next;
            }
        }

        return ClassicSenderAction.Wait;
    }

    private ClassicSenderAction Tick(ClassicSender sender, SourceFile file)
    {
        var action = sender.Tick(MonotonicClock.Now);
        if (action == ClassicSenderAction.Wait)
        {
            return action;
        }

        // The timeout line announces a retry, so it is not printed after the last attempt.
        reporter.WriteClassicStatusLine(
            action == ClassicSenderAction.TimedOut
                ? ClassicClientConsoleText.RetriesExhausted
                : ClassicClientConsoleText.TimeoutRetrying
        );
        return ExecuteAction(sender, action, file);
    }
}
