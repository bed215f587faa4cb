using System.Security.Cryptography;
using Ordo.CommandLine;
using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>Reads the files of a session, one after the other, and writes them as records into its stream.</summary>
/// <remarks>The worker has its own thread, which blocks while it waits for buffer space or a reply.</remarks>
/// <param name="wake">Notifies the event loop of new stream data.</param>
internal sealed class OutgoingFileWorker(
    IReadOnlyList<SendItem> items,
    FileSendStatusTracker results,
    StreamRingBuffer buffer,
    Action wake
)
{
    /// <summary>
    /// How many files are announced to the receiver before their content is sent. Announcing files in advance avoids
    /// waiting one round trip for the reply to each file.
    /// </summary>
    private const int MaxFilesOfferedAhead = 64;

    private const int MaxAttemptsForChangingFile = 2;

    private const int ReadSize = 4 * RecordHeader.MaxContentSize;

    private readonly byte[] _readBuffer = GC.AllocateUninitializedArray<byte>(ReadSize);
    private readonly Dictionary<int, FileOffer> _offersByFileIndex = [];
    private readonly RecordWriter _recordWriter = new(buffer, wake);
    private readonly ProgressTracker _progressTracker = new();
    private readonly Queue<(long StreamOffset, int FileIndex)> _unsentEndRecords = new();
    private int _currentFileIndex = -1;

    private enum SendOutcome
    {
        /// <summary>The file was fully sent, was already stored, or has failed.</summary>
        Done,

        /// <summary>The file changed while it was being read, so the sent data must be discarded.</summary>
        FileChanged,

        /// <summary>The stream is closed.</summary>
        StreamClosed,
    }

    /// <summary>
    /// Returns the file that the receiver is currently acknowledging, its acknowledged bytes and its size. Only the
    /// event loop may call this method.
    /// </summary>
    public (SendItem Item, long AckedBytes, long Size) GetProgress()
    {
        var acknowledged = buffer.StartOffset;
        var checkpoint = _progressTracker.AdvanceTo(acknowledged);
        return (items[checkpoint.FileIndex], checkpoint.GetAckedBytes(acknowledged), checkpoint.FileSize);
    }

    /// <summary>
    /// Sends all files that have neither been stored nor failed. Returns early if the stream is closed.
    /// </summary>
    public void Run()
    {
        if (TrySendAll())
        {
            _recordWriter.Write(RecordKind.EndSession, []);
        }

        DequeueSentEndRecords();
        foreach (var (_, fileIndex) in _unsentEndRecords)
        {
            results.SetFullySentFileOffer(fileIndex, null);
        }
    }

    /// <returns>False when the stream is closed.</returns>
    private bool TrySendAll()
    {
        var next = 0;
        for (var fileIndex = 0; fileIndex < items.Count; fileIndex++)
        {
            for (; next < Math.Min(items.Count, fileIndex + MaxFilesOfferedAhead); next++)
            {
                _ = TryOfferFile(next);
            }

            if (_offersByFileIndex.TryGetValue(fileIndex, out var offer) && !SendFileRetryingIfChanged(offer))
            {
                return false;
            }
        }

        for (var fileIndex = 0; fileIndex < items.Count; fileIndex++)
        {
            if (!AwaitResultAndResendIfCorrupt(fileIndex))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Waits until a file is stored or fails. If the receiver reports a wrong SHA-256, sends the file once more.
    /// </summary>
    /// <returns>False when the stream is closed.</returns>
    private bool AwaitResultAndResendIfCorrupt(int fileIndex)
    {
        if (
            !_offersByFileIndex.ContainsKey(fileIndex)
            || !results.WaitForResultAndTakeDigestMismatch(fileIndex)
            || TryOfferFile(fileIndex) is not { } offer
        )
        {
            return true;
        }

        if (!SendFileRetryingIfChanged(offer))
        {
            return false;
        }

        if (results.WaitForResultAndTakeDigestMismatch(fileIndex))
        {
            results.MarkFileFailed(
                fileIndex,
                "The file was sent twice, and the received copy failed the SHA-256 check both times. Check "
                    + "whether another program is modifying the file."
            );
        }

        return true;
    }

    /// <summary>Announces a file to the receiver.</summary>
    /// <returns>
    /// The offer that was written, or null if the file is already stored, the file has failed, or the stream is closed.
    /// </returns>
    private FileOffer? TryOfferFile(int fileIndex)
    {
        if (results.IsFileStoredOrFailed(fileIndex))
        {
            return null;
        }

        try
        {
            var item = items[fileIndex];
            using var source = SourceFile.Open(item.LocalPath);
            var offer = new FileOffer(fileIndex, item.RemoteName, source.Length, source.ModifiedAtUnixMs);
            if (
                results.GetFullySentFileOffer(fileIndex) is { } sent
                && sent == offer with { PreviouslySentDigest = sent.PreviouslySentDigest }
            )
            {
                offer = sent;
            }

            _offersByFileIndex[fileIndex] = offer;
            results.SetFileSize(fileIndex, offer.Size);
            return _recordWriter.Write(offer) ? offer : null;
        }
        catch (CommandException exception)
        {
            results.MarkFileFailed(fileIndex, exception.Message);
            return null;
        }
    }

    /// <summary>Sends a file, and starts over once if the file changes.</summary>
    /// <returns>False when the stream is closed.</returns>
    private bool SendFileRetryingIfChanged(FileOffer offer)
    {
        for (var attempt = 1; ; attempt++)
        {
            var outcome = SendFileOnce(offer);
            if (outcome != SendOutcome.FileChanged)
            {
                return outcome == SendOutcome.Done;
            }

            if (!AbortFile(offer))
            {
                return false;
            }

            if (attempt == MaxAttemptsForChangingFile)
            {
                results.MarkFileFailed(
                    offer.FileIndex,
                    "the file changed during both attempts to send it. Retry when the file is no longer being modified."
                );
                return true;
            }

            results.ClearProceedReply(offer.FileIndex);
            if (TryOfferFile(offer.FileIndex) is not { } newOffer)
            {
                return !buffer.IsClosed;
            }

            offer = newOffer;
        }
    }

    private SendOutcome SendFileOnce(FileOffer offer)
    {
        var proceedReply = offer.RequiresReplyBeforeContent ? results.WaitForProceedReply(offer.FileIndex) : null;
        if (results.IsFileStoredOrFailed(offer.FileIndex))
        {
            return SendOutcome.Done;
        }

        if (offer.RequiresReplyBeforeContent && proceedReply is null)
        {
            return SendOutcome.StreamClosed;
        }

        try
        {
            using var source = SourceFile.Open(items[offer.FileIndex].LocalPath);
            return source.Length == offer.Size && source.ModifiedAtUnixMs == offer.ModifiedAtUnixMs
                ? SendContent(offer, source, proceedReply)
                : SendOutcome.FileChanged;
        }
        catch (CommandException exception)
        {
            results.MarkFileFailed(offer.FileIndex, exception.Message);
            return StopFileKeepingReceivedPart(offer, proceedReply) ? SendOutcome.Done : SendOutcome.StreamClosed;
        }
    }

    /// <summary>
    /// Stops sending an unreadable file. The receiver keeps any resumable data, and closes the file when the next file
    /// begins or the session ends.
    /// </summary>
    private bool StopFileKeepingReceivedPart(FileOffer offer, FileReply? proceedReply)
    {
        if (_currentFileIndex == offer.FileIndex)
        {
            _currentFileIndex = -1;
            return true;
        }

        return proceedReply is { ResumeOffset: > 0 }
            ? _recordWriter.Write(new BeginFileRecord(offer.FileIndex, proceedReply.ResumeOffset))
            : AbortFile(offer);
    }

    /// <summary>
    /// Makes the receiver discard a file. An AbortFile record applies only to the receiver's current file. If this file
    /// has not been started, a BeginFile record first makes it the current file.
    /// </summary>
    private bool AbortFile(FileOffer offer)
    {
        var hasStarted = _currentFileIndex == offer.FileIndex;
        _currentFileIndex = -1;
        if (hasStarted)
        {
            return _recordWriter.Write(RecordKind.AbortFile, []);
        }

        return _recordWriter.Write(new BeginFileRecord(offer.FileIndex, StartOffset: 0))
            && _recordWriter.Write(RecordKind.AbortFile, []);
    }

    private SendOutcome SendContent(FileOffer offer, SourceFile source, FileReply? proceedReply)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var position =
            proceedReply is { ResumeOffset: > 0 }
            && proceedReply.ResumeOffset <= offer.Size
            && HashPrefixAndCompareWithReceiver(source, proceedReply, hash)
                ? proceedReply.ResumeOffset
                : 0;
        if (position == 0)
        {
            hash.GetHashAndReset();
        }

        if (!WriteBeginFileRecord(offer, position))
        {
            return SendOutcome.StreamClosed;
        }

        while (position < offer.Size)
        {
            var chunk = _readBuffer.AsSpan(0, (int)Math.Min(ReadSize, offer.Size - position));
            if (!source.TryRead(position, chunk))
            {
                return SendOutcome.FileChanged;
            }

            hash.AppendData(chunk);
            if (!_recordWriter.WriteContent(chunk))
            {
                return SendOutcome.StreamClosed;
            }

            position += chunk.Length;
            _progressTracker.Add(new ProgressCheckpoint(_recordWriter.Position, offer.FileIndex, position, offer.Size));
            if (results.GetError(offer.FileIndex) is not null)
            {
                return AbortFile(offer) ? SendOutcome.Done : SendOutcome.StreamClosed;
            }
        }

        return source.IsUnchanged ? WriteEndFileRecord(offer, hash.GetHashAndReset()) : SendOutcome.FileChanged;
    }

    private bool WriteBeginFileRecord(FileOffer offer, long position)
    {
        _currentFileIndex = offer.FileIndex;
        var isOpen = _recordWriter.Write(new BeginFileRecord(offer.FileIndex, position));
        _progressTracker.Add(new ProgressCheckpoint(_recordWriter.Position, offer.FileIndex, position, offer.Size));
        return isOpen;
    }

    private SendOutcome WriteEndFileRecord(FileOffer offer, byte[] digest)
    {
        _currentFileIndex = -1;
        results.SetFullySentFileOffer(offer.FileIndex, offer with { PreviouslySentDigest = digest });
        var isOpen = _recordWriter.WriteEndFile(digest);
        DequeueSentEndRecords();
        _unsentEndRecords.Enqueue((_recordWriter.Position, offer.FileIndex));
        return isOpen ? SendOutcome.Done : SendOutcome.StreamClosed;
    }

    /// <summary>
    /// Dequeues the EndFile records that have been transmitted. The receiver stores a file only after receiving its
    /// EndFile record, so the files that remain in the queue cannot have been stored.
    /// </summary>
    private void DequeueSentEndRecords()
    {
        while (_unsentEndRecords.TryPeek(out var end) && end.StreamOffset <= buffer.HighestReadOffset)
        {
            _unsentEndRecords.Dequeue();
        }
    }

    /// <summary>
    /// Checks that the receiver's partial file equals the start of the local file. Also adds those bytes to
    /// <paramref name="hash"/>.
    /// </summary>
    private bool HashPrefixAndCompareWithReceiver(SourceFile source, FileReply proceedReply, IncrementalHash hash)
    {
        for (var position = 0L; position < proceedReply.ResumeOffset && !buffer.IsClosed; )
        {
            var chunk = _readBuffer.AsSpan(0, (int)Math.Min(ReadSize, proceedReply.ResumeOffset - position));
            if (!source.TryRead(position, chunk))
            {
                return false;
            }

            hash.AppendData(chunk);
            position += chunk.Length;
        }

        return proceedReply.ExistingPrefixDigest.Span.SequenceEqual(hash.GetCurrentHash());
    }
}
