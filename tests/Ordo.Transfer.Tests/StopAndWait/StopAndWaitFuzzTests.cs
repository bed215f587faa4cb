using System.Text;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Tests.StopAndWait;

/// <summary>Feeds random datagrams to both state machines.</summary>
public sealed class StopAndWaitFuzzTests
{
    private const int IterationCount = 50_000;

    private static readonly string[] MessageFragments =
    [
        "s",
        "d",
        "a",
        " | ",
        " |",
        "| ",
        "0",
        "1",
        "2",
        "07",
        "-1",
        "999999999999999999999",
        "x",
        "..",
        "/",
        "\0",
        "ж",
        "",
    ];

    [Fact]
    public void Receiver_survives_random_datagrams_without_amplifying_traffic()
    {
        var random = new SeededRandom((ulong)TestSeed.Get());
        var harness = new StopAndWaitReceiverHarness(
            new StopAndWaitReceiverOptions
            {
                MaxSessions = 8,
                MaxDatagramSize = 200,
                SupportsFastMode = true,
            }
        );
        var byteBalance = new Dictionary<PeerEndPoint, long>();
        for (var i = 0; i < IterationCount; i++)
        {
            var from = new PeerEndPoint(1, (ushort)random.Next(20));
            var datagram = CreateRandomDatagram(random);
            byteBalance[from] = byteBalance.GetValueOrDefault(from) + datagram.Length + 1;
            harness.AutoCompletesFileWrites = random.NextBool(0.7);
            harness.HasWriteQueueCapacity = random.NextBool(0.9);
            harness.DeliverDatagram(from, datagram);
            if (random.NextBool(0.02))
            {
                harness.AdvanceTime(random.NextInRange(TimeSpan.Zero, TimeSpan.FromSeconds(1)));
            }

            while (harness.SentDatagrams.TryDequeue(out var response))
            {
                byteBalance[response.To] -= response.Datagram.Length;
                Assert.True(byteBalance[response.To] >= 0, $"{response.To} got more than it sent");
            }

            Assert.True(harness.Receiver.SessionCount <= 8, $"{harness.Receiver.SessionCount} sessions");
            Assert.True(
                harness.Receiver.ScheduledDeadlineCount <= harness.Receiver.SessionCount,
                $"{harness.Receiver.ScheduledDeadlineCount} deadlines"
            );
        }

        harness.CompletePendingFileWrites();
        harness.AdvanceTime(TimeSpan.FromSeconds(4));
        Assert.True(
            (harness.Receiver.SessionCount, harness.Receiver.ScheduledDeadlineCount, harness.OpenFileCount)
                == (0, 0, 0),
            $"{harness.Receiver.SessionCount} sessions, {harness.OpenFileCount} files"
        );
        Assert.NotEmpty(harness.StoredFiles);
    }

    [Fact]
    public void Sender_survives_random_datagrams()
    {
        var random = new SeededRandom((ulong)TestSeed.Get());
        var server = new PeerEndPoint(2, 7600);
        var completedCount = 0;
        for (var round = 0; round < 500; round++)
        {
            var sender = new StopAndWaitSender(server, "a", random.Next(3000), supportsFastMode: random.NextBool(0.5));
            var now = new Instant(0);
            var action = sender.RequestStartMessageSend(now);
            for (
                var i = 0;
                i < 100
                    && action
                        is StopAndWaitSenderAction.Wait
                            or StopAndWaitSenderAction.Send
                            or StopAndWaitSenderAction.ReadFile;
                i++
            )
            {
                action =
                    action == StopAndWaitSenderAction.ReadFile
                        ? sender.OnPayloadFilled(now)
                        : sender.HandleDatagram(
                            server,
                            random.NextBool(0.5) ? CreateValidAck(sender, random) : CreateRandomDatagram(random)
                        );
                Assert.InRange(
                    sender.PendingDatagram.Length,
                    action == StopAndWaitSenderAction.ServerBufferTooSmall ? 0 : 1,
                    65_507
                );
            }

            completedCount += action == StopAndWaitSenderAction.Done ? 1 : 0;
        }

        Assert.NotEqual(0, completedCount);
    }

    /// <summary>Creates an acknowledgment for the sender's outstanding message.</summary>
    private static byte[] CreateValidAck(StopAndWaitSender sender, SeededRandom random)
    {
        var size = random.NextInRange(20, 2000);
        return Encoding.UTF8.GetBytes(
            StopAndWaitCodec.TryReadData(sender.PendingDatagram, out var sequence, out _)
                ? $"a | {sequence + 1}"
                : $"a | 1 | {size}"
        );
    }

    private static byte[] CreateRandomDatagram(SeededRandom random)
    {
        switch (random.Next(4))
        {
            case 0:
                return Encoding.UTF8.GetBytes(
                    string.Concat(
                        Enumerable
                            .Range(0, random.Next(8))
                            .Select(_ => MessageFragments[random.Next(MessageFragments.Length)])
                    )
                );
            case 1:
                return Encoding.UTF8.GetBytes(
                    $"{"sd"[random.Next(2)]} | {random.Next(4)} | {MessageFragments[random.Next(MessageFragments.Length)]} | {random.Next(4)}"
                );
            case 2:
                return Encoding.UTF8.GetBytes($"{"da"[random.Next(2)]} | {random.Next(5)} | {random.Next(2000)}");
            default:
                var bytes = new byte[random.Next(250)];
                for (var i = 0; i < bytes.Length; i++)
                {
                    bytes[i] = (byte)random.NextUInt64();
                }

                return bytes;
        }
    }
}
