using System.Security.Cryptography;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>Tests the records that the worker writes when files change or sessions restart.</summary>
public sealed class OutgoingFileWorkerTests : IDisposable
{
    /// <summary>
    /// The size of the test file in bytes. The file is larger than the stream buffer, so the worker blocks partway
    /// through it. The file is too small to be resumable, so the worker sends it without waiting for the receiver's
    /// reply.
    /// </summary>
    private const int FileSize = (int)FileOffer.MinResumableSize - 1;

    private readonly TransferDirectories _directories = new();
    private readonly SendItem _fileToSend;
    private readonly FileSendStatusTracker _sendResults;
    private StreamRingBuffer _recordStreamBuffer;
    private RecordReader _recordReader;
    private Thread _workerThread;

    public OutgoingFileWorkerTests()
    {
        _fileToSend = new SendItem(_directories.CreateRandomSourceFile("file", FileSize), "file");
        _sendResults = new FileSendStatusTracker([_fileToSend]);
        (_recordStreamBuffer, _recordReader, _workerThread) = StartWorker();
    }

    public void Dispose()
    {
        StopWorker();
        _directories.Dispose();
    }

    [Fact]
    public void Resends_a_file_that_is_modified_while_being_read()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        ModifyFile();
        Assert.Equal(RecordKind.AbortFile, ReadNextNonContentRecord().Kind);
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        var (kind, body) = ReadNextNonContentRecord();
        Assert.Equal(RecordKind.EndFile, kind);
        Assert.Equal(SHA256.HashData(File.ReadAllBytes(_fileToSend.LocalPath)), body);
    }

    [Fact]
    public void Fails_a_file_that_is_modified_during_both_attempts()
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
            Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
            ModifyFile();
            Assert.Equal(RecordKind.AbortFile, ReadNextNonContentRecord().Kind);
        }

        Assert.Equal(RecordKind.EndSession, ReadRecord().Kind);
        Assert.Equal(
            "the file changed during both attempts to send it. Retry when the file is no longer being modified.",
            _sendResults.GetError(0)
        );
    }

    [Fact]
    public void Resends_a_file_that_is_truncated_while_being_read()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        File.WriteAllBytes(_fileToSend.LocalPath, new byte[10]);
        Assert.Equal(RecordKind.AbortFile, ReadNextNonContentRecord().Kind);
        Assert.Equal(10, FileOffer.TryRead(ReadRecord().Body)!.Size);
    }

    [Fact]
    public void Next_session_offers_a_fully_sent_file_by_digest_and_sends_it_on_request()
    {
        Assert.True(FileOffer.TryRead(ReadRecord().Body)!.PreviouslySentDigest.IsEmpty);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        var (kind, digest) = ReadNextNonContentRecord();
        Assert.Equal(RecordKind.EndFile, kind);
        RestartWorkerForNewSession();
        Assert.Equal(digest, FileOffer.TryRead(ReadRecord().Body)!.PreviouslySentDigest);
        _sendResults.HandleReply(new FileReply(FileReplyKind.Proceed, 0));
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.EndFile, ReadNextNonContentRecord().Kind);
        RestartWorkerForNewSession();
        Assert.Equal(digest, FileOffer.TryRead(ReadRecord().Body)!.PreviouslySentDigest);
        _sendResults.HandleReply(new FileReply(FileReplyKind.Stored, 0, NameSuffixOrReason: ".7"));
        Assert.Equal(RecordKind.EndSession, ReadRecord().Kind);
        Assert.Equal("file.7", _sendResults.GetStoredName(0));
    }

    [Fact]
    public void Next_session_offers_no_digest_if_the_end_record_was_not_sent()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        for (var record = 0; record <= FileSize / RecordHeader.MaxContentSize; record++)
        {
            Assert.Equal(RecordKind.Content, ReadRecord().Kind);
        }

        SpinWait.SpinUntil(() => _sendResults.GetFullySentFileOffer(0) is not null);
        RestartWorkerForNewSession();
        Assert.True(FileOffer.TryRead(ReadRecord().Body)!.PreviouslySentDigest.IsEmpty);
    }

    [Fact]
    public void Next_session_offers_no_digest_if_the_file_was_modified()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.EndFile, ReadNextNonContentRecord().Kind);
        ModifyFile();
        RestartWorkerForNewSession();
        Assert.True(FileOffer.TryRead(ReadRecord().Body)!.PreviouslySentDigest.IsEmpty);
    }

    [Fact]
    public void Unreadable_file_fails_without_discarding_the_receivers_partial_file()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.EndFile, ReadNextNonContentRecord().Kind);
        RestartWorkerForNewSession();
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        File.Delete(_fileToSend.LocalPath);
        _sendResults.HandleReply(new FileReply(FileReplyKind.Proceed, 0, ResumeOffset: 5));
        var (kind, body) = ReadRecord();
        Assert.Equal(RecordKind.BeginFile, kind);
        Assert.True(BeginFileRecord.TryRead(body, out var beginRecord));
        Assert.Equal(5, beginRecord.StartOffset);
        Assert.Equal(RecordKind.EndSession, ReadRecord().Kind);
        Assert.Contains("File not found", _sendResults.GetError(0), StringComparison.Ordinal);
    }

    /// <summary>
    /// Modifies the file and advances its timestamp explicitly, because file system clocks are coarse.
    /// </summary>
    private void ModifyFile()
    {
        var modified = File.GetLastWriteTimeUtc(_fileToSend.LocalPath);
        using (var file = File.OpenHandle(_fileToSend.LocalPath, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(file, "changed"u8, FileSize / 2);
        }

        File.SetLastWriteTimeUtc(_fileToSend.LocalPath, modified.AddSeconds(1));
    }

    private (RecordKind Kind, byte[] Body) ReadRecord()
    {
        Assert.True(_recordReader.TryReadHeader(out var bytes));
        Assert.True(RecordHeader.TryRead(bytes, out var header));
        if (header.Kind == RecordKind.Content)
        {
            Assert.True(_recordReader.TryReadContent(header.BodyLength, _ => true));
            return (header.Kind, []);
        }

        Assert.True(_recordReader.TryReadControlBody(header.BodyLength, out var body));
        return (header.Kind, body.ToArray());
    }

    private (RecordKind Kind, byte[] Body) ReadNextNonContentRecord()
    {
        var record = ReadRecord();
        while (record.Kind == RecordKind.Content)
        {
            record = ReadRecord();
        }

        return record;
    }

    private (StreamRingBuffer Buffer, RecordReader RecordReader, Thread Thread) StartWorker()
    {
        var buffer = new StreamRingBuffer(2 * RecordHeader.MaxContentSize);
        var thread = new Thread(new OutgoingFileWorker([_fileToSend], _sendResults, buffer, () => { }).Run);
        thread.Start();
        return (buffer, new RecordReader(buffer), thread);
    }

    private void StopWorker()
    {
        _recordStreamBuffer.Close();
        _sendResults.CloseAndWakeWaiters();
        _workerThread.Join();
    }

    private void RestartWorkerForNewSession()
    {
        StopWorker();
        _sendResults.ResetForNewSession();
        (_recordStreamBuffer, _recordReader, _workerThread) = StartWorker();
    }
}
