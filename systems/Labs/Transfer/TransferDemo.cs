using System.Net;
using Ordo.Systems.Labs.Transfer.Core;
using Ordo.Systems.Shared.Demos;

namespace Ordo.Systems.Labs.Transfer;

/// <summary>Sends files to a server process through a relay, which shows, loses and duplicates messages.</summary>
internal sealed class TransferDemo(Demo demo)
{
    /// <summary>The protocol ends a transfer if either side pauses for 2.5 seconds. The demo then repeats it.</summary>
    private const int MaxRuns = 3;

    private int _lastRelayPort = demo.BasePort;

    /// <param name="occurrence">1 when the relay sees this message for the first time.</param>
    private delegate Delivery Network(Message message, int occurrence);

    public async Task RunAsync()
    {
        demo.BeginStep("Start the server, and send a file with stop-and-wait.");
        var server = demo.Start("server", "server", $"{demo.BasePort}", "--data", demo.DataDirectory);
        await server.ShowLineAsync(TransferServer.ReadyLine);
        await SendIntactAsync("notes.txt", 2000, Sender.StopAndWaitWindow, (_, _) => Delivery.Normal);

        demo.BeginStep("The network loses and duplicates messages. The client repeats a message after 0.5 seconds.");
        await SendIntactAsync("photo.jpg", 2500, Sender.StopAndWaitWindow, LoseAndDuplicate);

        demo.BeginStep("With --window 4, the client sends ahead, and repeats only the message that was lost.");
        var messages = await SendIntactAsync("video.mp4", 4000, window: 4, LoseFirstData);
        var keptEarlyData = messages.Exists(message => message is DataAck { EarlySequenceNumber: not null });
        demo.Check(keptEarlyData, "The server kept the messages that arrived early.");

        demo.BeginStep("The network fails in the middle of a transfer.");
        await SendUntilGivingUpAsync();
        await server.ShowLineAsync($"the session will be deleted ('127.0.0.1', {_lastRelayPort})");
        var hasPartialFile = PartialFile.FindAll(demo.DataDirectory, demo.BasePort).Length > 0;
        demo.Check(!hasPartialFile && !File.Exists(GetPath("cut.zip")), "Nothing remains of the unfinished file.");
    }

    private static Delivery LoseAndDuplicate(Message message, int occurrence) =>
        (message, occurrence) switch
        {
            (DataMessage { SequenceNumber: 1 }, 1) => Delivery.Lost,
            (DataAck { NextSequenceNumber: 2 }, 1) => Delivery.Lost,
            (DataMessage { SequenceNumber: 2 }, 1) => Delivery.Duplicated,
            _ => Delivery.Normal,
        };

    private static Delivery LoseFirstData(Message message, int occurrence) =>
        message is DataMessage { SequenceNumber: 1 } && occurrence == 1 ? Delivery.Lost : Delivery.Normal;

    private static bool IsSecondData(Message message) => message is DataMessage { SequenceNumber: 2 };

    private async Task<List<Message>> SendIntactAsync(string name, int size, int window, Network network)
    {
        var content = new byte[size];
        Random.Shared.NextBytes(content);

        var result = await RepeatUntilAsync(() => SendAsync(name, content, window, network), run => run.IsAcknowledged);

        var stored = result.IsAcknowledged ? await File.ReadAllBytesAsync(GetPath(name), demo.Cancellation) : [];
        demo.Check(stored.SequenceEqual(content), $"The server acknowledged {name}, and its copy is identical.");
        return result.Messages;
    }

    private async Task SendUntilGivingUpAsync()
    {
        Network network = (message, _) => IsSecondData(message) ? Delivery.Lost : Delivery.Normal;
        var result = await RepeatUntilAsync(
            () => SendAsync("cut.zip", new byte[2000], Sender.StopAndWaitWindow, network),
            run => run.Messages.Exists(IsSecondData)
        );

        var tryCount = result.Messages.Count(IsSecondData);
        demo.Check(!result.IsAcknowledged && tryCount == 5, "The client gave up after five tries.");
    }

    private async Task<Result> RepeatUntilAsync(Func<Task<Result>> send, Func<Result, bool> reachedGoal)
    {
        var result = await send();
        for (var run = 2; run <= MaxRuns && !reachedGoal(result); run++)
        {
            demo.Print("demo", "The server did not respond in time. Sending the file again.");
            result = await send();
        }

        return result;
    }

    private async Task<Result> SendAsync(string name, byte[] content, int window, Network network)
    {
        // The server identifies a session by the relay's port, so each transfer gets a new one.
        _lastRelayPort++;
        List<Message> messages = [];
        var server = new IPEndPoint(IPAddress.Loopback, demo.BasePort);
        await using var relay = new LossyRelay(_lastRelayPort, server, message => Relay(message, messages, network));

        using var file = new MemoryStream(content);
        var client = new TransferClient(relay.Address, window, PrintIfGaveUp, TimeProvider.System);
        return new Result(await client.SendAsync(file, name, demo.Cancellation), messages);
    }

    private Delivery Relay(Message message, List<Message> history, Network network)
    {
        history.Add(message);
        var text = MessageCodec.Describe(message);
        var delivery = network(message, history.Count(earlier => MessageCodec.Describe(earlier) == text));
        var line = delivery == Delivery.Normal ? text : $"{text, -24}<- {delivery}";
        demo.Print(message is StartAck or DataAck ? "server" : "client", line);
        return delivery;
    }

    private void PrintIfGaveUp(string line)
    {
        if (line == TransferClient.GaveUpLine)
        {
            demo.Print("client", line);
        }
    }

    private string GetPath(string name) => Path.Combine(demo.DataDirectory, name);

    /// <param name="Messages">The messages of both sides, in the order in which they reached the relay.</param>
    private sealed record Result(bool IsAcknowledged, List<Message> Messages);
}
