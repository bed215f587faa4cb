using System.Security.Cryptography;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;

namespace Ordo.Transfer.Tests.Fast;

/// <summary>The records that a sender makes of its files, while others change them.</summary>
public sealed class OutgoingFileWorkerTests : IDisposable
{
    /// <summary>
    /// A file of which the stream holds a small part only, so that its reader is held up in its midst; too small to
    /// wait for the receiver's word.
    /// </summary>
    private const int FileSize = (int)FileOffer.MinResumableSize - 1;

    private readonly TransferDirectories _directories = new();
    private readonly SendItem _item;
    private readonly SendResults _results;
    private StreamRingBuffer _buffer;
    private RecordReader _recordReader;
    private Thread _thread;

    public OutgoingFileWorkerTests()
    {
        _item = new SendItem(_directories.CreateRandomFile("file", FileSize), "file");
        _results = new SendResults([_item]);
        (_buffer, _recordReader, _thread) = StartWorker();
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
        Assert.Equal(RecordKind.AbortFile, SkipContent().Kind);
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        var (kind, body) = SkipContent();
        Assert.Equal(RecordKind.EndFile, kind);
        Assert.Equal(SHA256.HashData(File.ReadAllBytes(_item.LocalPath)), body);
    }

    [Fact]
    public void Fails_a_file_that_is_modified_during_both_attempts()
    {
        for (var attempt = 0; attempt < 2; attempt++)
        {
            Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
            Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
            ModifyFile();
            Assert.Equal(RecordKind.AbortFile, SkipContent().Kind);
        }

        Assert.Equal(RecordKind.EndSession, ReadRecord().Kind);
        Assert.Equal("it is being changed while it is sent; send it again when it is at rest", _results.GetError(0));
    }

    [Fact]
    public void Resends_a_file_that_is_truncated_while_being_read()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        File.WriteAllBytes(_item.LocalPath, new byte[10]);
        Assert.Equal(RecordKind.AbortFile, SkipContent().Kind);
        Assert.Equal(10, FileOffer.TryRead(ReadRecord().Body)!.Size);
    }

    [Fact]
    public void Next_session_offers_a_fully_sent_file_by_digest_and_sends_it_on_request()
    {
        Assert.True(FileOffer.TryRead(ReadRecord().Body)!.Digest.IsEmpty);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        var (kind, digest) = SkipContent();
        Assert.Equal(RecordKind.EndFile, kind);
        StartNewSession();
        Assert.Equal(digest, FileOffer.TryRead(ReadRecord().Body)!.Digest);
        _results.HandleReply(new FileReply(FileReplyKind.Proceed, 0));
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.EndFile, SkipContent().Kind);
        StartNewSession();
        Assert.Equal(digest, FileOffer.TryRead(ReadRecord().Body)!.Digest);
        _results.HandleReply(new FileReply(FileReplyKind.Stored, 0, NameSuffixOrReason: ".7"));
        Assert.Equal(RecordKind.EndSession, ReadRecord().Kind);
        Assert.Equal("file.7", _results.GetStoredName(0));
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

        SpinWait.SpinUntil(() => _results.GetFullySentFileOffer(0) is not null);
        StartNewSession();
        Assert.True(FileOffer.TryRead(ReadRecord().Body)!.Digest.IsEmpty);
    }

    [Fact]
    public void Next_session_offers_no_digest_if_the_file_was_modified()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.EndFile, SkipContent().Kind);
        ModifyFile();
        StartNewSession();
        Assert.True(FileOffer.TryRead(ReadRecord().Body)!.Digest.IsEmpty);
    }

    [Fact]
    public void Unreadable_file_fails_without_discarding_the_receivers_partial_file()
    {
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.BeginFile, ReadRecord().Kind);
        Assert.Equal(RecordKind.EndFile, SkipContent().Kind);
        StartNewSession();
        Assert.Equal(RecordKind.OfferFile, ReadRecord().Kind);
        File.Delete(_item.LocalPath);
        _results.HandleReply(new FileReply(FileReplyKind.Proceed, 0, StartOffset: 5));
        var (kind, body) = ReadRecord();
        Assert.Equal(RecordKind.BeginFile, kind);
        Assert.True(BeginFileRecord.TryRead(body, out var beginRecord));
        Assert.Equal(5, beginRecord.StartOffset);
        Assert.Equal(RecordKind.EndSession, ReadRecord().Kind);
        Assert.Contains("there is no file", _results.GetError(0), StringComparison.Ordinal);
    }

    /// <summary>
    /// Writes into the file. Its time is set too, since the clock of a file system may stand still for some
    /// milliseconds.
    /// </summary>
    private void ModifyFile()
    {
        var modified = File.GetLastWriteTimeUtc(_item.LocalPath);
        using (var file = File.OpenHandle(_item.LocalPath, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(file, "changed"u8, FileSize / 2);
        }

        File.SetLastWriteTimeUtc(_item.LocalPath, modified.AddSeconds(1));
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

        Assert.True(_recordReader.TryReadBody(header.BodyLength, out var body));
        return (header.Kind, body.ToArray());
    }

    private (RecordKind Kind, byte[] Body) SkipContent()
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
        var thread = new Thread(new OutgoingFileWorker([_item], _results, buffer, () => { }).Run);
        thread.Start();
        return (buffer, new RecordReader(buffer), thread);
    }

    private void StopWorker()
    {
        _buffer.Close();
        _results.Close();
        _thread.Join();
    }

    private void StartNewSession()
    {
        StopWorker();
        _results.ResetForNewSession();
        (_buffer, _recordReader, _thread) = StartWorker();
    }
}
