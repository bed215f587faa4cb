using System.Net;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Relay;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Tests.Fast;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>Checks that the receiver reports each failed fast-mode file by name.</summary>
[Kind(TestKind.RealTime)]
public sealed class FileFailureReportingTests : IDisposable
{
    private readonly TransferDirectories _directories = new();

    public void Dispose() => _directories.Dispose();

    [Fact]
    public void Reports_rejected_files()
    {
        using var receiver = new FastReceiverFixture(
            _directories.DestinationDirectoryPath,
            inboxOptions: new InboxOptions(_directories.DestinationDirectoryPath) { MaxFileSize = 10 }
        );
        FastSenderHarness.Run(
            receiver.LocalEndPoint,
            CreateFileAndSendItem("a", 10),
            CreateFileAndSendItem("large", 11)
        );
        Assert.Equal([(FileFailureKind.Rejected, "large")], receiver.FailedFiles);
        Assert.Equal(["a"], receiver.StoredFileNames);
    }

    [Fact]
    public async Task Reports_files_interrupted_by_a_stopped_sender()
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        using var throttledRelay = new RelayThread(
            new RelayOptions(new IPEndPoint(IPAddress.Loopback, 0), receiver.LocalEndPoint)
            {
                RateLimitBytesPerSecond = 1_000_000,
            }
        );
        using (
            var sender = new FastSenderHarness(
                throttledRelay.LocalEndPoint,
                [CreateFileAndSendItem("a", 20_000_000), CreateFileAndSendItem("b", 10)],
                stopAtThreshold: true
            )
        )
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(sender.RunAsync);
        }

        receiver.Dispose();
        Assert.Contains((FileFailureKind.Interrupted, "a"), receiver.FailedFiles);
        Assert.All(receiver.FailedFiles, file => Assert.Equal(FileFailureKind.Interrupted, file.Kind));
        Assert.Empty(receiver.StoredFileNames);
    }

    private SendItem CreateFileAndSendItem(string name, int size) =>
        new(_directories.CreateRandomSourceFile(name, size), name);
}
