using Ordo.Transfer.Sending;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Checks that files are stored only once even if their confirmations are lost.</summary>
[Kind(TestKind.RealTime)]
public sealed class NetworkOutageTests : IDisposable
{
    private const int FileCount = 400;

    private readonly TransferDirectories _directories = new();
    private readonly SendItem[] _filesToSend;

    public NetworkOutageTests() =>
        _filesToSend = [
            .. Enumerable
                .Range(0, FileCount)
                .Select(i => new SendItem(_directories.CreateRandomSourceFile($"{i}", 50 + i), $"{i}")),
        ];

    public void Dispose() => _directories.Dispose();

    [Fact]
    public async Task Network_outage_does_not_store_any_file_twice()
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        using var proxy = new AckDroppingProxy(receiver.LocalEndPoint);
        using var sender = new FastSenderHarness(proxy.LocalEndPoint, _filesToSend);
        var sendTask = sender.RunAsync();
        await WaitForSomeStoredFilesAsync(receiver);
        proxy.EndSessionAndStopDroppingAcks();
        await sendTask.WaitAsync(TestContext.Current.CancellationToken);
        AssertEachFileStoredOnce(sender);
    }

    private static Task WaitForSomeStoredFilesAsync(FastReceiverFixture receiver)
    {
        // The sender can send about twice this many files before it needs the first acknowledgment.
        const int MinStoredFiles = 40;
        return Eventually.TrueAsync("some files are stored", () => receiver.StoredFileNames.Count >= MinStoredFiles);
    }

    private void AssertEachFileStoredOnce(FastSenderHarness sender)
    {
        Assert.Equal(
            _filesToSend.Select(item => item.RemoteName).Order(StringComparer.Ordinal),
            Directory
                .GetFileSystemEntries(_directories.DestinationDirectoryPath)
                .Select(path => Path.GetFileName(path))
                .Order(StringComparer.Ordinal)
        );
        Assert.All(_filesToSend.Index(), item =>
        {
            _directories.AssertSameContent(item.Item.RemoteName, item.Item.RemoteName);
            Assert.Equal(item.Item.RemoteName, sender.PerFileSendResults.GetStoredName(item.Index));
        });
    }
}
