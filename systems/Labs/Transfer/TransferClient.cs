using System.Net;
using System.Net.Sockets;
using Ordo.Primitives;
using Ordo.Systems.Labs.Transfer.Core;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>
/// Connects a <see cref="Sender"/> to a socket, a clock and a file. Its output keeps the original client's spelling.
/// </summary>
internal sealed class TransferClient(IPEndPoint server, int window, Action<string> log, TimeProvider clock)
{
    public const string SuccessLine = "File transmitted successfuly";
    public const string GaveUpLine = "Server is malfunctioning, this program will be terminated.";

    private readonly long _startedAt = clock.GetTimestamp();

    private Instant Now => new Instant(0) + clock.GetElapsedTime(_startedAt);

    /// <summary>Returns true if the server acknowledged the whole file. Otherwise, the outcome is unknown.</summary>
    public async Task<bool> SendAsync(Stream file, string name, CancellationToken cancellation)
    {
        log("Client starting...");

        // The server identifies a session by the client's port, so each transfer has its own socket.
        var anyAddress = server.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any;
        using var socket = new DatagramSocket(new IPEndPoint(anyAddress, port: 0));
        var sender = new Sender(name, file.Length, window, length => ReadExactly(file, length));
        Send(socket, sender.Start(Now));
        while (sender.IsRunning)
        {
            if (await ReceiveAsync(socket, sender.Deadline, cancellation) is { } ack)
            {
                Send(socket, HandleAck(sender, ack));
            }
            else
            {
                log("Timeout happend. I will retry to connect again...");
                Send(socket, sender.OnTimeout(Now));
            }
        }

        var isCompleted = sender.State == SenderState.Completed;
        log(isCompleted ? SuccessLine : GaveUpLine);
        return isCompleted;
    }

    private static byte[] ReadExactly(Stream file, int length)
    {
        var bytes = new byte[length];
        if (file.ReadAtLeast(bytes, length, throwOnEndOfStream: false) < length)
        {
            throw new IOException("The file became shorter during the transfer. Send it again.");
        }

        return bytes;
    }

    private IReadOnlyList<Message> HandleAck(Sender sender, Message ack)
    {
        log(MessageCodec.Describe(ack));
        if (sender.State == SenderState.Starting && ack is StartAck startAck)
        {
            if (window > Sender.StopAndWaitWindow && startAck.Window is null)
            {
                log("The server does not support a window. Using stop-and-wait.");
            }

            log("Sending the file now... ");
        }

        return sender.OnMessage(Now, ack);
    }

    private void Send(DatagramSocket socket, IReadOnlyList<Message> messages)
    {
        foreach (var message in messages)
        {
            socket.Send(server, message);
            if (message is StartMessage)
            {
                log("Start message was sent to the server");
            }
        }
    }

    /// <summary>Returns the server's next acknowledgment, or null at the deadline.</summary>
    private async Task<Message?> ReceiveAsync(DatagramSocket socket, Instant deadline, CancellationToken cancellation)
    {
        var remaining = deadline - Now;
        if (remaining <= TimeSpan.Zero)
        {
            return null;
        }

        using var timeout = new CancellationTokenSource(remaining, clock);
        using var wait = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            while (true)
            {
                var datagram = await socket.ReceiveAsync(wait.Token);
                var message = MessageCodec.Decode(datagram.Buffer);

                // A server that listens on several addresses may respond from any of them.
                if (datagram.RemoteEndPoint.Port == server.Port && message is StartAck or DataAck)
                {
                    return message;
                }
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }
}
