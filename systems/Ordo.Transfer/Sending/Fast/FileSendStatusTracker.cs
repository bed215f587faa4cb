using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>Tracks the replies and the final result for each file.</summary>
/// <remarks>The event loop records the replies, and the file worker thread waits for them.</remarks>
internal sealed class FileSendStatusTracker
{
    private readonly object _lock = new(); // Monitor.Wait does not support System.Threading.Lock.
    private readonly IReadOnlyList<SendItem> _filesToSend;
    private readonly FileReply?[] _proceedReplies;
    private readonly string?[] _storedNames;
    private readonly string?[] _errors;
    private readonly bool[] _hasDigestMismatch;
    private readonly long[] _fileSizes;
    private readonly FileOffer?[] _fullySentFileOffers;
    private bool _isClosed;

    public FileSendStatusTracker(IReadOnlyList<SendItem> items) =>
        (_filesToSend, _proceedReplies, _storedNames, _errors, _hasDigestMismatch, _fileSizes, _fullySentFileOffers) = (
            items,
            new FileReply?[items.Count],
            new string?[items.Count],
            new string?[items.Count],
            new bool[items.Count],
            new long[items.Count],
            new FileOffer?[items.Count]
        );

    /// <summary>Whether the receiver has confirmed the end of the session.</summary>
    public bool HasSessionEnded { get; private set; }

    /// <summary>Returns the file's name on the receiver, or null if it is not known to be stored.</summary>
    public string? GetStoredName(int fileIndex) => ReadUnderLock(_storedNames, fileIndex);

    /// <summary>
    /// Returns the size in bytes that the sender announced for a file, or 0 if it has not announced the file.
    /// </summary>
    public long GetFileSize(int fileIndex)
    {
        lock (_lock)
        {
            return _fileSizes[fileIndex];
        }
    }

    public void SetFileSize(int fileIndex, long size)
    {
        lock (_lock)
        {
            _fileSizes[fileIndex] = size;
        }
    }

    /// <summary>
    /// Returns the <see cref="FileOffer"/> of a file that was fully sent, including its SHA-256. Returns null if the
    /// file is not marked as fully sent.
    /// </summary>
    public FileOffer? GetFullySentFileOffer(int fileIndex)
    {
        lock (_lock)
        {
            return _fullySentFileOffers[fileIndex];
        }
    }

    /// <summary>
    /// Marks a file as fully sent. Call this method before writing the file's EndFile record. If the session ends
    /// before that record is transmitted, pass null to remove the mark.
    /// </summary>
    public void SetFullySentFileOffer(int fileIndex, FileOffer? offer)
    {
        lock (_lock)
        {
            _fullySentFileOffers[fileIndex] = offer;
        }
    }

    /// <summary>Clears the previous reply before a file is offered again.</summary>
    public void ClearProceedReply(int fileIndex)
    {
        lock (_lock)
        {
            _proceedReplies[fileIndex] = null;
        }
    }

    public int StoredOrFailedCount
    {
        get
        {
            lock (_lock)
            {
                return _storedNames.Zip(_errors).Count(result => (result.First ?? result.Second) is not null);
            }
        }
    }

    /// <summary>Returns the reason why a file failed, or null if it has not failed.</summary>
    public string? GetError(int fileIndex) => ReadUnderLock(_errors, fileIndex);

    public bool IsFileStoredOrFailed(int fileIndex)
    {
        lock (_lock)
        {
            return _storedNames[fileIndex] is not null || _errors[fileIndex] is not null;
        }
    }

    /// <summary>
    /// Forgets the resume offsets and digest mismatches of the previous session. The tracker still remembers which
    /// files were stored and which failed.
    /// </summary>
    public void ResetForNewSession()
    {
        lock (_lock)
        {
            Array.Clear(_proceedReplies);
            Array.Clear(_hasDigestMismatch);
            _isClosed = false;
        }
    }

    public void CloseAndWakeWaiters()
    {
        lock (_lock)
        {
            _isClosed = true;
            Monitor.PulseAll(_lock);
        }
    }

    /// <summary>Records a local error, unless the file has already failed.</summary>
    public void MarkFileFailed(int fileIndex, string error)
    {
        lock (_lock)
        {
            _errors[fileIndex] ??= error;
        }
    }

    /// <summary>Records a reply. Returns false if its file index is out of range.</summary>
    public bool HandleReply(FileReply reply)
    {
        lock (_lock)
        {
            if (reply.FileIndex >= _proceedReplies.Length)
            {
                return false;
            }

            switch (reply.Kind)
            {
                case FileReplyKind.Proceed:
                    _proceedReplies[reply.FileIndex] = reply;
                    break;
                case FileReplyKind.Stored:
                    _storedNames[reply.FileIndex] = _filesToSend[reply.FileIndex].RemoteName + reply.NameSuffixOrReason;
                    _fullySentFileOffers[reply.FileIndex] = null;
                    break;
                case FileReplyKind.Rejected:
                    _errors[reply.FileIndex] = $"the receiver rejected the file: {reply.NameSuffixOrReason}";
                    break;
                case FileReplyKind.DigestMismatch:
                    _hasDigestMismatch[reply.FileIndex] = true;
                    _fullySentFileOffers[reply.FileIndex] = null;
                    break;
                default:
                    HasSessionEnded = true;
                    break;
            }

            Monitor.PulseAll(_lock);
            return true;
        }
    }

    /// <summary>Waits for the reply that contains the resume offset.</summary>
    /// <returns>Null if the file was rejected, the file is already stored, or the session was closed.</returns>
    public FileReply? WaitForProceedReply(int fileIndex)
    {
        FileReply? reply = null;
        WaitUntil(() =>
            (reply = _proceedReplies[fileIndex]) is not null
            || _storedNames[fileIndex] is not null
            || _errors[fileIndex] is not null
        );
        return reply;
    }

    /// <summary>
    /// Waits until a file is stored, fails, or turns out to have the wrong SHA-256 on the receiver. The method reports
    /// each mismatch only once, so that the caller can resend the file and wait again.
    /// </summary>
    /// <returns>True if the receiver reported a digest mismatch.</returns>
    public bool WaitForResultAndTakeDigestMismatch(int fileIndex)
    {
        var hasDigestMismatch = false;
        WaitUntil(() =>
            (hasDigestMismatch = _hasDigestMismatch[fileIndex])
            || _storedNames[fileIndex] is not null
            || _errors[fileIndex] is not null
        );
        lock (_lock)
        {
            _hasDigestMismatch[fileIndex] = false;
            _proceedReplies[fileIndex] = hasDigestMismatch ? null : _proceedReplies[fileIndex];
        }

        return hasDigestMismatch;
    }

    private void WaitUntil(Func<bool> condition)
    {
        lock (_lock)
        {
            while (!_isClosed && !condition())
            {
                Monitor.Wait(_lock);
            }
        }
    }

    private string? ReadUnderLock(string?[] values, int fileIndex)
    {
        lock (_lock)
        {
            return values[fileIndex];
        }
    }
}
