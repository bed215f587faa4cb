using System.Net;
using Ordo.CommandLine;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Relay;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Tests fast mode, the sliding-window protocol, with real sockets and disks.</summary>
[Kind(TestKind.RealTime)]
public sealed class FastTransferTests
{
    private const long ThrottledBytesPerSecond = 20_000_000;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(1_048_575)]
    [InlineData(1_048_576)]
    [InlineData(20_000_000)]
    public void File_arrives_intact(int size)
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        var results = FastSenderHarness.Run(
            receiver.LocalEndPoint,
            new SendItem(directories.CreateRandomSourceFile("file", size), "file")
        );
        Assert.Equal("file", results.GetStoredName(0));
        directories.AssertSameContent("file", "file");
    }

    [Theory]
    [InlineData(0.05, 20)]
    [InlineData(0.2, 20)]
    public void File_arrives_intact_despite_loss_delay_duplication_and_reordering(double loss, int roundTripMs)
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        using var relay = new RelayThread(
            new RelayOptions(new IPEndPoint(IPAddress.Loopback, 0), receiver.LocalEndPoint)
            {
                LossProbability = loss,
                DuplicateProbability = loss,
                ReorderProbability = loss,
                OneWayDelay = TimeSpan.FromMilliseconds(roundTripMs / 2.0),
            }
        );
        FastSenderHarness.Run(
            relay.LocalEndPoint,
            new SendItem(directories.CreateRandomSourceFile("file", 5_000_000), "file")
        );
        directories.AssertSameContent("file", "file");
        Assert.True(relay.DroppedCount > 0);
    }

    [Fact]
    public void Many_small_files_in_folders_arrive_in_one_session()
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        var items = Enumerable
            .Range(0, 300)
            .Select(i => new SendItem(directories.CreateRandomSourceFile($"a/{i % 7}/{i}", i * 37), $"a/{i % 7}/{i}"))
            .ToArray();
        var results = FastSenderHarness.Run(receiver.LocalEndPoint, items);
        Assert.All(items.Index(), item =>
        {
            Assert.Equal(item.Item.RemoteName, results.GetStoredName(item.Index));
            directories.AssertSameContent(item.Item.RemoteName, item.Item.RemoteName);
        });
    }

    [Fact]
    public void Does_not_overwrite_an_existing_file()
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        FastSenderHarness.Run(
            receiver.LocalEndPoint,
            new SendItem(directories.CreateRandomSourceFile("first", 10_000), "name")
        );
        var results = FastSenderHarness.Run(
            receiver.LocalEndPoint,
            new SendItem(directories.CreateRandomSourceFile("second", 10_000), "name")
        );
        Assert.Equal("name.1", results.GetStoredName(0));
        directories.AssertSameContent("first", "name");
        directories.AssertSameContent("second", "name.1");
    }

    [Theory]
    [InlineData("../up")]
    [InlineData("/root")]
    [InlineData("a/../../up")]
    [InlineData("a//b")]
    [InlineData(".")]
    [InlineData("a/b.ordo-part")]
    public void Rejects_an_unsafe_path_and_stores_the_other_files(string name)
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        var path = directories.CreateRandomSourceFile("file", 100);
        var results = FastSenderHarness.Run(
            receiver.LocalEndPoint,
            new SendItem(path, name),
            new SendItem(path, "good")
        );
        Assert.Contains("rejected", results.GetError(0), StringComparison.Ordinal);
        directories.AssertSameContent("file", "good");
        Assert.Equal(
            ["good"],
            Directory.GetFileSystemEntries(directories.DestinationDirectoryPath).Select(Path.GetFileName)
        );
    }

    [Fact]
    public void Rejects_an_oversized_file_and_reports_the_limit()
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(
            directories.DestinationDirectoryPath,
            inboxOptions: new InboxOptions("") { MaxFileSize = 999 }
        );
        var results = FastSenderHarness.Run(
            receiver.LocalEndPoint,
            new SendItem(directories.CreateRandomSourceFile("large", 1_000), "large"),
            new SendItem(directories.CreateRandomSourceFile("small", 999), "small")
        );
        Assert.Contains("999", results.GetError(0), StringComparison.Ordinal);
        Assert.Equal("small", results.GetStoredName(1));
    }

    [Fact]
    public void Restarted_sender_resumes_the_transfer()
    {
        using var directories = new TransferDirectories();
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        using var relay = new RelayThread(
            new RelayOptions(new IPEndPoint(IPAddress.Loopback, 0), receiver.LocalEndPoint)
            {
                RateLimitBytesPerSecond = ThrottledBytesPerSecond,
                MaxQueueDelay = TimeSpan.FromSeconds(2),
            }
        );
        SendItem[] items = [new SendItem(directories.CreateRandomSourceFile("file", 24_000_000), "file")];
        using (
            var first = new FastSenderHarness(
                relay.LocalEndPoint,
                items,
                progressThresholdBytes: 4_000_000,
                stopAtThreshold: true
            )
        )
        {
            Assert.Throws<OperationCanceledException>(first.Run);
        }

        using var second = new FastSenderHarness(receiver.LocalEndPoint, items);
        second.Run();
        directories.AssertSameContent("file", "file");
        Assert.InRange(second.Statistics.DeliveredBytes, 1, 23_000_000);
        Assert.Equal(
            ["file"],
            Directory.GetFileSystemEntries(directories.DestinationDirectoryPath).Select(Path.GetFileName)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Transfer_completes_after_the_receiver_restarts(bool useKey)
    {
        using var directories = new TransferDirectories();
        var key = useKey ? new PreSharedKey("a key of thirty-two bytes, or so"u8.ToArray()) : null;
        var first = new FastReceiverFixture(directories.DestinationDirectoryPath, key, TestPortAllocator.AllocateUdp());
        var port = first.LocalEndPoint.Port;
        using var relay = new RelayThread(
            new RelayOptions(new IPEndPoint(IPAddress.Loopback, 0), first.LocalEndPoint)
            {
                RateLimitBytesPerSecond = ThrottledBytesPerSecond,
            }
        );
        using var sender = new FastSenderHarness(
            relay.LocalEndPoint,
            [
                new SendItem(directories.CreateRandomSourceFile("file", 8_000_000), "file"),
                new SendItem(directories.CreateRandomSourceFile("next", 1_000), "next"),
            ],
            key,
            progressThresholdBytes: 3_000_000
        );
        var sendTask = sender.RunAsync();
        await sender.ProgressThresholdReachedTask.WaitAsync(TestContext.Current.CancellationToken);
        first.Dispose();
        using var second = new FastReceiverFixture(directories.DestinationDirectoryPath, key, port);
        await sendTask.WaitAsync(TestContext.Current.CancellationToken);
        directories.AssertSameContent("file", "file");
        directories.AssertSameContent("next", "next");
    }

    [Fact]
    public void Discards_a_partial_file_whose_content_does_not_match()
    {
        using var directories = new TransferDirectories();
        SendItem[] items = [new SendItem(directories.CreateRandomSourceFile("file", 3_000_000), "file")];
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        var inbox = Inbox.OpenAndRemoveStaleFiles(new InboxOptions(directories.DestinationDirectoryPath));
        var modified = new DateTimeOffset(File.GetLastWriteTimeUtc(items[0].LocalPath)).ToUnixTimeMilliseconds();
        var identity = IncomingFile.ComputeIdentityHash(new("file", 3_000_000, modified));
        File.WriteAllBytes(inbox.GetPartialFilePath("file", identity), new byte[2_000_000]);
        FastSenderHarness.Run(receiver.LocalEndPoint, items);
        directories.AssertSameContent("file", "file");
    }

    [Fact]
    public async Task Transfer_succeeds_only_with_matching_keys()
    {
        using var directories = new TransferDirectories();
        var key = new PreSharedKey("a key of thirty-two bytes, or so"u8.ToArray());
        using var receiver = new FastReceiverFixture(directories.DestinationDirectoryPath, key);
        SendItem[] items = [new SendItem(directories.CreateRandomSourceFile("file", 3_000_000), "file")];
        using (
            var matchingKeySender = new FastSenderHarness(
                receiver.LocalEndPoint,
                items,
                new PreSharedKey("a key of thirty-two bytes, or so"u8.ToArray())
            )
        )
        {
            matchingKeySender.Run();
            directories.AssertSameContent("file", "file");
        }

        using var keylessSender = new FastSenderHarness(receiver.LocalEndPoint, items);
        Assert.Contains(
            "--key-file",
            Assert.Throws<CommandException>(keylessSender.Run).Message,
            StringComparison.Ordinal
        );
        using var wrongKeySender = new FastSenderHarness(
            receiver.LocalEndPoint,
            items,
            new PreSharedKey("another key of thirty-two bytes."u8.ToArray())
        );
        using var keylessReceiver = new FastReceiverFixture(directories.DestinationDirectoryPath);
        using var unexpectedKeySender = new FastSenderHarness(keylessReceiver.LocalEndPoint, items, key);
        Task[] rejectedSends = [wrongKeySender.RunAsync(), unexpectedKeySender.RunAsync()];
        foreach (var sendTask in rejectedSends)
        {
            Assert.Contains(
                "--key-file",
                (await Assert.ThrowsAsync<CommandException>(() => sendTask)).Message,
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public void Sender_fails_if_no_receiver_responds()
    {
        using var directories = new TransferDirectories();
        using var sender = new FastSenderHarness(
            new IPEndPoint(IPAddress.Loopback, 9),
            [new SendItem(directories.CreateRandomSourceFile("file", 10), "file")],
            idleTimeout: TimeSpan.FromMilliseconds(400)
        );
        Assert.Contains(
            "the receiver did not respond",
            Assert.Throws<CommandException>(sender.Run).Message,
            StringComparison.Ordinal
        );
    }
}
