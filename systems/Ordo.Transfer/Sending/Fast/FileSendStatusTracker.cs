using Ordo.Transfer.Core.Records;

namespace Ordo.Transfer.Sending.Fast;

/// <summary>What became of each file, and what the receiver has said so far.</summary>
/// <remarks>
/// It stands between the loop, which hears the receiver, and the thread that reads the files and waits for it.
/// </remarks>
internal sealed class FileSendStatusTracker
{
    private readonly object _lock = new(); // A monitor, since the thread of the files waits for the loop.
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

    /// <summary>Whether the receiver has said its last word.</summary>
    public bool HasSessionEnded { get; private set; }

    /// <summary>The name a file got; null while it has none.</summary>
    public string? GetStoredName(int fileIndex) => ReadUnderLock(_storedNames, fileIndex);

    /// <summary>The size of a file when it was offered; 0 when it was not.</summary>
    public long GetFileSize(int fileIndex)
    {
        lock (_lock)
        {
            return _fileSizes[fileIndex];
        }
    }

    /// <summary>Notes the size of a file as it is offered.</summary>
    public void SetFileSize(int fileIndex, long size)
    {
        lock (_lock)
        {
            _fileSizes[fileIndex] = size;
        }
    }

    /// <summary>
    /// A file that was sent to its end, in any session, with its digest; null when it was not, or its fate is known.
    /// </summary>
    public FileOffer? GetFullySentFileOffer(int fileIndex)
    {
        lock (_lock)
        {
            return _fullySentFileOffers[fileIndex];
        }
    }

    /// <summary>Notes that a file is sent to its end, before its last record is; null when that has not left.</summary>
    public void SetFullySentFileOffer(int fileIndex, FileOffer? offer)
    {
        lock (_lock)
        {
            _fullySentFileOffers[fileIndex] = offer;
        }
    }

    /// <summary>A file is offered once more: what was said of it counts no more.</summary>
    public void ClearProceedReply(int fileIndex)
    {
        lock (_lock)
        {
            _proceedReplies[fileIndex] = null;
        }
    }

    /// <summary>How many files need nothing any more.</summary>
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

    /// <summary>Why a file is not sent; null when there is no reason.</summary>
    public string? GetError(int fileIndex) => ReadUnderLock(_errors, fileIndex);

    /// <summary>Whether a file needs nothing any more.</summary>
    public bool IsFileStoredOrFailed(int fileIndex)
    {
        lock (_lock)
        {
            return _storedNames[fileIndex] is not null || _errors[fileIndex] is not null;
        }
    }

    /// <summary>A session begins anew: what was said of files that are not settled counts no more.</summary>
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

    /// <summary>A file cannot be sent, for a reason of this side.</summary>
    public void MarkFileFailed(int fileIndex, string error)
    {
        lock (_lock)
        {
            _errors[fileIndex] ??= error;
        }
    }

    /// <summary>Takes in what the receiver says.</summary>
    /// <returns>False when it speaks of no file of this session.</returns>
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
                    _errors[reply.FileIndex] = $"the receiver refuses it: {reply.NameSuffixOrReason}";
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

    /// <summary>Waits until the receiver says where to begin.</summary>
    /// <returns>Null when it refuses the file, or has it already, or the session is at its end.</returns>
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

    /// <summary>Waits until a file is settled, or has arrived damaged.</summary>
    /// <returns>Whether it was damaged; that is forgotten then.</returns>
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
