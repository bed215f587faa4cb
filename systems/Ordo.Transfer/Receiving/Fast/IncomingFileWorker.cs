using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>
/// Reads files from one session's stream and writes them to disk. Each worker has its own thread, so slow writes delay
/// only that session.
/// </summary>
internal sealed class IncomingFileWorker
{
    /// <summary>
    /// The maximum number of files that a sender may have announced without starting to send their content. Ordo's own
    /// sender announces at most 64 files in advance.
    /// </summary>
    private const int MaxPendingOffers = 256;

    /// <summary>
    /// Reports show at most this many characters of a rejected file's name. The sender may choose a very long name.
    /// </summary>
    private const int MaxReportedNameLength = 255;

    /// <summary>ENOSPC, as it appears in the HResult of an I/O exception.</summary>
    private const int DiskFullErrno = 28;

    private readonly PeerEndPoint _senderEndPoint;
    private readonly StreamRingBuffer _streamBuffer;
    private readonly Inbox _inbox;
    private readonly PartialFileLocks _partialFileLocks;
    private readonly IReceiverReporter _reporter;
    private readonly Action<FileReply> _sendReply;
    private readonly Dictionary<int, IncomingFile> _offeredFiles = [];
    private readonly HashSet<(string Path, string NameSuffix)> _offersMatchedToStoredFiles = [];
    private readonly RecordReader _recordReader;
    private readonly Lock _storeLock = new();
    private bool _isSuperseded;
    private IncomingFile? _currentFile;

    /// <summary>Creates the worker. Call <see cref="Run"/> to start it.</summary>
    /// <param name="sendReply">Queues a reply and wakes the event loop.</param>
    public IncomingFileWorker(
        PeerEndPoint from,
        StreamRingBuffer buffer,
        Inbox inbox,
        PartialFileLocks partialLocks,
        IReceiverReporter reporter,
        Action<FileReply> sendReply
    )
    {
        (_senderEndPoint, _streamBuffer, _inbox, _partialFileLocks, _reporter, _sendReply) = (
            from,
            buffer,
            inbox,
            partialLocks,
            reporter,
            sendReply
        );
        _recordReader = new RecordReader(buffer) { OnStreamConsumed = position => OnStreamConsumed?.Invoke(position) };
    }

    /// <summary>Called with the offset up to which the worker has consumed the stream.</summary>
    public Action<long>? OnStreamConsumed { get; init; }

    /// <summary>Whether a protocol violation or an unexpected exception requires closing the session.</summary>
    public bool IsFaulted { get; private set; }

    /// <summary>Processes records until the stream ends or is closed.</summary>
    public void Run()
    {
        try
        {
            ProcessRecords();
        }
#pragma warning disable CA1031 // An unhandled exception would terminate the process and all other sessions.
        catch (Exception exception)
#pragma warning restore CA1031
        {
            IsFaulted = true;
            _reporter.Warn(
                LineSanitizer.Sanitize(
                    "Closed the session of the sender at "
                        + $"{PeerEndPointConversions.FormatAddress(_senderEndPoint)} after an unexpected "
                        + $"{exception.GetType().Name}: {exception.Message}"
                )
            );
        }
    }

    /// <summary>
    /// Stops the worker because its sender has a newer session. No file is stored after this returns. Any thread may
    /// call this.
    /// </summary>
    public void MarkSuperseded()
    {
        _streamBuffer.Close();
        _partialFileLocks.WakeAllWaiters();
        lock (_storeLock)
        {
            _isSuperseded = true;
        }
    }

    private void ProcessRecords()
    {
        try
        {
            _partialFileLocks.LatestSessionPerSender.RegisterAndSupersedePrevious(_senderEndPoint, this);
            while (TryReadHeader(out var header) && HandleRecord(header))
            {
                // The body is empty, because the loop condition reads and handles each record.
            }
        }
        finally
        {
            _partialFileLocks.LatestSessionPerSender.Unregister(_senderEndPoint, this);
            ReportInterruptedAndCloseAllFiles();
        }
    }

    private bool TryReadHeader(out RecordHeader header)
    {
        header = default;
        if (!_recordReader.TryReadHeader(out var bytes))
        {
            return false;
        }

        IsFaulted = !RecordHeader.TryRead(bytes, out header);
        return !IsFaulted;
    }

    /// <returns>Whether there are more records to come.</returns>
    private bool HandleRecord(RecordHeader header)
    {
        if (header.Kind == RecordKind.Content)
        {
            return _recordReader.TryReadContent(header.BodyLength, HandleContent);
        }

        if (!_recordReader.TryReadControlBody(header.BodyLength, out var body))
        {
            return false;
        }

        switch (header.Kind)
        {
            case RecordKind.OfferFile:
                return HandleOffer(body);
            case RecordKind.BeginFile:
                return HandleBeginFile(body);
            case RecordKind.EndFile:
                HandleEndFile(body);
                return true;
            case RecordKind.AbortFile:
                _currentFile?.Discard();
                _currentFile = null;
                return true;
            default:
                _sendReply(new FileReply(FileReplyKind.SessionEnded, FileIndex: 0));
                return false;
        }
    }

    private bool HandleOffer(ReadOnlySpan<byte> body)
    {
        if (
            FileOffer.TryRead(body) is not { } offer
            || _offeredFiles.Count >= MaxPendingOffers
            || _offeredFiles.ContainsKey(offer.FileIndex)
        )
        {
            IsFaulted = true;
            return false;
        }

        if (
            _partialFileLocks.RecentlyStoredFiles.ClaimStoredCopyNameSuffix(offer, _offersMatchedToStoredFiles) is
            { } nameSuffix
        )
        {
            _sendReply(new FileReply(FileReplyKind.Stored, offer.FileIndex, NameSuffixOrReason: nameSuffix));
            return true;
        }

        if (
            IncomingFile.TryCreateAndReserveSpace(
                _inbox,
                _partialFileLocks,
                offer,
                () => _streamBuffer.IsClosed,
                out var error,
                out var peerError
            )
            is not { } file
        )
        {
            RejectOffer(offer, error, peerError);
            return true;
        }

        _offeredFiles.Add(offer.FileIndex, file);
        RunOrFailFileOnIoError(file, () =>
        {
            if (offer.RequiresReplyBeforeContent)
            {
                var digest = file.LoadAndHashPartialFile();
                _sendReply(
                    new FileReply(
                        FileReplyKind.Proceed,
                        offer.FileIndex,
                        file.ResumeOffset,
                        ExistingPrefixDigest: digest
                    )
                );
            }
        });
        return true;
    }

    private bool HandleBeginFile(ReadOnlySpan<byte> body)
    {
        CloseCurrentFile();
        if (!BeginFileRecord.TryRead(body, out var record))
        {
            IsFaulted = true;
            return false;
        }

        // The sender may send a file before it learns that the file was rejected. A rejected file is not in
        // _offeredFiles, so the worker ignores its records.
        if (_offeredFiles.Remove(record.FileIndex, out var file))
        {
            if (record.StartOffset != 0 && record.StartOffset != file.ResumeOffset)
            {
                file.Dispose();
                IsFaulted = true;
                return false;
            }

            _currentFile = file;
            RunOrFailFileOnIoError(file, () => file.BeginWriting(record.StartOffset));
        }

        return true;
    }

    private bool HandleContent(ReadOnlySpan<byte> chunk)
    {
        try
        {
            IsFaulted = _currentFile is { } file && !file.Write(chunk);
            return !IsFaulted;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            FailFile(_currentFile!, exception);
            return true;
        }
    }

    private void HandleEndFile(ReadOnlySpan<byte> digest)
    {
        if (_currentFile is not { } file)
        {
            return;
        }

        var bytes = digest.ToArray();
        RunOrFailFileOnIoError(file, () =>
        {
            string? name;
            var nameSuffix = "";
            lock (_storeLock)
            {
                if (_isSuperseded)
                {
                    return;
                }

                name = file.VerifyAndPublish(bytes);
                if (name is not null)
                {
                    nameSuffix = name.StartsWith(file.RelativePath, StringComparison.Ordinal)
                        ? name[file.RelativePath.Length..]
                        : "";
                    _partialFileLocks.RecentlyStoredFiles.Add(file.Offer, bytes, nameSuffix);
                }
            }

            if (name is null)
            {
                _reporter.OnFileFailed(
                    FileFailureKind.DigestMismatch,
                    _senderEndPoint,
                    file.RelativePath,
                    file.Offer.Size,
                    "the content does not match the sender's SHA-256 hash"
                );
                _sendReply(new FileReply(FileReplyKind.DigestMismatch, file.Offer.FileIndex));
                return;
            }

            _reporter.OnFileStored(_senderEndPoint, file.RelativePath, name, file.Offer.Size, isFastMode: true);
            _sendReply(new FileReply(FileReplyKind.Stored, file.Offer.FileIndex, NameSuffixOrReason: nameSuffix));
        });
        CloseCurrentFile();
    }

    private void RunOrFailFileOnIoError(IncomingFile file, Action action)
    {
        try
        {
            action();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            FailFile(file, exception);
        }
    }

    private void FailFile(IncomingFile file, Exception exception)
    {
        // The exception message can contain local paths, so the sender gets only a generic reason.
        var isDiskFull = exception is IOException { HResult: DiskFullErrno };
        _reporter.OnFileFailed(
            FileFailureKind.WriteFailed,
            _senderEndPoint,
            file.RelativePath,
            file.Offer.Size,
            exception.Message.TrimEnd('.')
        );
        _sendReply(
            new FileReply(
                FileReplyKind.Rejected,
                file.Offer.FileIndex,
                NameSuffixOrReason: isDiskFull ? "the disk is full" : "the file cannot be written"
            )
        );
        _offeredFiles.Remove(file.Offer.FileIndex);
        _currentFile = _currentFile == file ? null : _currentFile;
        file.Dispose();
    }

    private void RejectOffer(FileOffer offer, string error, string peerError)
    {
        _reporter.OnFileFailed(
            FileFailureKind.Rejected,
            _senderEndPoint,
            offer.RemotePath[..Math.Min(offer.RemotePath.Length, MaxReportedNameLength)],
            offer.Size,
            error
        );
        _sendReply(new FileReply(FileReplyKind.Rejected, offer.FileIndex, NameSuffixOrReason: peerError));
    }

    private void ReportInterrupted(IncomingFile file) =>
        _reporter.OnFileFailed(
            FileFailureKind.Interrupted,
            _senderEndPoint,
            file.RelativePath,
            file.Offer.Size,
            "the transfer was interrupted"
        );

    private void CloseCurrentFile()
    {
        _currentFile?.Dispose();
        _currentFile = null;
    }

    private void ReportInterruptedAndCloseAllFiles()
    {
        if (_currentFile is { } current)
        {
            ReportInterrupted(current);
        }

        CloseCurrentFile();
        foreach (var file in _offeredFiles.Values)
        {
            ReportInterrupted(file);
            file.Dispose();
        }

        _offeredFiles.Clear();
    }
}
