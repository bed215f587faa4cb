using System.Diagnostics;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Tests.Storage;

public sealed class BackgroundFileWriterTests : IDisposable
{
    private readonly TemporaryFolder _tempFolder = new();
    private readonly SemaphoreSlim _writeResultSemaphore = new(0);

    public void Dispose()
    {
        _tempFolder.Dispose();
        _writeResultSemaphore.Dispose();
    }

    [Fact]
    public async Task Writes_a_file_under_its_final_name()
    {
        using var writer = new BackgroundFileWriter(
            Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder.Path)),
            () => _writeResultSemaphore.Release()
        );
        Assert.True(writer.TryBeginFile(1, "a"));
        Assert.True(writer.TryEnqueueWrite(1, "ab"u8));
        Assert.True(writer.TryEnqueueWrite(1, "c"u8));
        writer.FinishFile(1, "a");
        Assert.Equal(new FileWriteResult(1, "a", null), await WaitForWriteResultAsync(writer));
        Assert.Equal("abc", File.ReadAllText(_tempFolder["a"]));
    }

    [Fact]
    public void Unfinished_files_leave_nothing_after_dispose()
    {
        using (
            var writer = new BackgroundFileWriter(
                Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder.Path)),
                () => _writeResultSemaphore.Release()
            )
        )
        {
            Assert.True(writer.TryBeginFile(1, "a"));
            Assert.True(writer.TryBeginFile(2, "b"));
            writer.TryEnqueueWrite(2, "x"u8);
            Assert.True(writer.TryBeginFile(3, "c"));
            writer.TryEnqueueWrite(3, "x"u8);
            writer.DiscardFile(3);
        }

        Assert.Empty(_tempFolder.FileAndFolderNames);
    }

    [Fact]
    public async Task Write_failure_is_reported_once_and_later_files_succeed()
    {
        using var writer = new BackgroundFileWriter(
            Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder["gone"])),
            () => _writeResultSemaphore.Release()
        );
        Directory.Delete(_tempFolder["gone"]);
        Assert.True(writer.TryBeginFile(1, "a"));
        writer.TryEnqueueWrite(1, "x"u8);
        writer.TryEnqueueWrite(1, "y"u8);
        writer.FinishFile(1, "a");
        var failed = await WaitForWriteResultAsync(writer);
        Assert.Equal((1L, null), (failed.SessionId, failed.StoredName));
        Assert.NotNull(failed.Error);
        Directory.CreateDirectory(_tempFolder["gone"]);
        Assert.True(writer.TryBeginFile(2, "b"));
        writer.FinishFile(2, "b");
        Assert.Equal(new FileWriteResult(2, "b", null), await WaitForWriteResultAsync(writer));
    }

    [Fact]
    public async Task Removes_stale_partial_files_during_another_transfer()
    {
        using var writer = new BackgroundFileWriter(
            Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder.Path)),
            () => _writeResultSemaphore.Release()
        );
        foreach (
            var (name, age) in ((string, TimeSpan)[])
                [
                    (".old.1.ordo-part", InboxOptions.StalePartialFileAge * 2),
                    (".young.1.ordo-part", InboxOptions.StalePartialFileAge / 2),
                    ("old", InboxOptions.StalePartialFileAge * 2),
                ]
        )
        {
            File.WriteAllText(_tempFolder[name], "x");
            File.SetLastWriteTimeUtc(_tempFolder[name], DateTime.UtcNow - age);
        }

        Assert.True(writer.TryBeginFile(1, "a"));
        Assert.True(writer.TryEnqueueWrite(1, "x"u8));
        writer.QueueStalePartialFileCleanup();
        writer.FinishFile(1, "a");
        Assert.Equal(new FileWriteResult(1, "a", null), await WaitForWriteResultAsync(writer));
        Assert.Equal([".young.1.ordo-part", "a", "old"], _tempFolder.FileAndFolderNames.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Keeps_a_stale_partial_file_while_it_is_open()
    {
        var inbox = Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder.Path));
        using (var partial = inbox.CreatePartialFile("a", "1"))
        {
            inbox.RemoveStalePartialFiles(DateTime.UtcNow + InboxOptions.StalePartialFileAge);
            Assert.True(File.Exists(partial.FullPath));
        }

        inbox.RemoveStalePartialFiles(DateTime.UtcNow + InboxOptions.StalePartialFileAge);
        Assert.Empty(_tempFolder.FileAndFolderNames);
    }

    [Fact]
    public void Write_queue_is_bounded_even_for_requests_without_data()
    {
        using var resumeWriter = new ManualResetEventSlim();
        using var writer = new BackgroundFileWriter(
            Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder.Path)),
            resumeWriter.Wait
        );
        Assert.True(writer.TryBeginFile(0, "first"));

        // The writer thread finishes this file, and then blocks on resumeWriter. Later requests stay in the queue.
        writer.FinishFile(0, "first");
        var nextSessionId = 1L;
        while (writer.TryBeginFile(nextSessionId, "a"))
        {
            writer.DiscardFile(nextSessionId++);
        }

        Assert.InRange(
            nextSessionId,
            1_000,
            BackgroundFileWriter.MaxQueuedBytes / BackgroundFileWriter.RequestOverheadBytes
        );
        Assert.False(writer.TryEnqueueWrite(0, "x"u8));
        resumeWriter.Set();
    }

    [Fact]
    [Tier(TestTier.Integration)]
    public async Task Full_disk_fails_the_file_and_removes_its_partial_file()
    {
        const string MountOptions = "size=1m";
        Prerequisite.Require(
            OperatingSystem.IsLinux()
                && TryRunProcess("mount", "-t", "tmpfs", "-o", MountOptions, "ordo-full", _tempFolder.Path),
            "permission to mount a file system"
        );
        try
        {
            using var writer = new BackgroundFileWriter(
                Inbox.OpenAndRemoveStaleFiles(new InboxOptions(_tempFolder.Path)),
                () => _writeResultSemaphore.Release()
            );
            Assert.True(writer.TryBeginFile(1, "a"));
            writer.TryEnqueueWrite(1, new byte[2 << 20]);
            writer.FinishFile(1, "a");
            var result = await WaitForWriteResultAsync(writer);
            Assert.Null(result.StoredName);
            Assert.Contains("space", result.Error, StringComparison.OrdinalIgnoreCase);
            Assert.Empty(_tempFolder.FileAndFolderNames);
            Assert.True(writer.TryBeginFile(2, "b"));
            writer.TryEnqueueWrite(2, new byte[1 << 10]);
            writer.FinishFile(2, "b");
            Assert.Equal("b", (await WaitForWriteResultAsync(writer)).StoredName);
        }
        finally
        {
            TryRunProcess("umount", _tempFolder.Path);
        }
    }

    private static bool TryRunProcess(string fileName, params string[] arguments)
    {
        using var process = Process.Start(
            new ProcessStartInfo(fileName, arguments) { UseShellExecute = false, RedirectStandardError = true }
        )!;
        process.WaitForExit();
        return process.ExitCode == 0;
    }

    private async Task<FileWriteResult> WaitForWriteResultAsync(BackgroundFileWriter writer)
    {
        Assert.True(
            await _writeResultSemaphore.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)
        );
        Assert.True(writer.TryDequeueResult(out var result));
        return result;
    }
}
