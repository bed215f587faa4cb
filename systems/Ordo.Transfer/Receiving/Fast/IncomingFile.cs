using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>One file as it comes: what of it is there, and the digest of that.</summary>
/// <remarks>
/// An unfinished file of some size stays, under a name that tells which file of which sender it is the beginning of.
/// </remarks>
internal sealed class IncomingFile : IDisposable
{
    private const int HashReadChunkSize = 256 * 1024;

    private readonly Inbox _inbox;
    private readonly PartialFileLocks _partialFileLocks;
    private readonly IncrementalHash _contentHasher = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
    private readonly string[] _pathComponents;
    private readonly string _fileIdentityHash;
    private readonly Func<bool> _isCanceled;
    private PartialFile? _partialFile;
    private bool _holdsPartialFileLock;
    private bool _deletePartialFileOnDispose;
    private long _writePosition;
    private long _reservedDiskBytes;

    private IncomingFile(
        Inbox inbox,
        PartialFileLocks partialLocks,
        FileOffer offer,
        string[] components,
        Func<bool> isCanceled
    )
    {
        (_inbox, _partialFileLocks, Offer, _pathComponents, _isCanceled) = (
            inbox,
            partialLocks,
            offer,
            components,
            isCanceled
        );
        _fileIdentityHash = ComputeIdentityHash(new FileIdentity(offer.RemotePath, offer.Size, offer.ModifiedAtUnixMs));
    }

    public FileOffer Offer { get; }

    /// <summary>How much of it is there and read already.</summary>
    public long ResumeOffset { get; private set; }

    /// <summary>Prepares to take a file: finds its place, and sets room aside for what is not there yet.</summary>
    /// <param name="isCanceled">Whether nobody waits for it any more: reading a long part ends then.</param>
    /// <param name="error">Why it is not taken, as the end of a sentence for whoever runs the receiver.</param>
    /// <param name="peerError">The same for the sender, who learns nothing of this machine by it.</param>
    /// <returns>Null when it is not taken.</returns>
    public static IncomingFile? TryCreateAndReserveSpace(
        Inbox inbox,
        PartialFileLocks partialLocks,
        FileOffer offer,
        Func<bool> isCanceled,
        out string error,
        out string peerError
    )
    {
        if (!PathValidator.TryValidateAndSplit(offer.RemotePath, out var components, out error, inbox.AllowHiddenFiles))
        {
            peerError = error;
            return null;
        }

        var file = new IncomingFile(inbox, partialLocks, offer, components, isCanceled);
        var partial = new FileInfo(file.PartialPath);
        var existingBytes = offer.IsResumable && partial.Exists ? partial.Length : 0;
        if (!inbox.DiskSpaceTracker.TryReserve(offer.Size, existingBytes, out error, out peerError))
        {
            file._contentHasher.Dispose();
            return null;
        }

        file._reservedDiskBytes = Math.Max(0, offer.Size - existingBytes);
        return file;
    }

    /// <summary>What it is to be called, its components separated by <c>/</c>.</summary>
    public string RelativePath => string.Join('/', _pathComponents);

    /// <summary>The same for the same file of a sender: letters and digits.</summary>
    public static string ComputeIdentityHash(FileIdentity file) =>
        Convert.ToHexStringLower(
            SHA256
                .HashData(
                    Encoding.UTF8.GetBytes(
                        string.Create(
                            CultureInfo.InvariantCulture,
                            $"{file.Path}\n{file.Size}\n{file.ModifiedAtUnixMs}"
                        )
                    )
                )
                .AsSpan(0, 8)
        );

    /// <summary>Looks for what an earlier session left of this file.</summary>
    /// <returns>The SHA-256 of that; empty when there is nothing, or another has it.</returns>
    /// <exception cref="IOException">It cannot be read.</exception>
    public byte[] LoadAndHashPartialFile()
    {
        if (!Offer.IsResumable || !File.Exists(PartialPath))
        {
            return [];
        }

        _partialFile = TryAcquirePartialFile();
        ResumeOffset = _partialFile is null
            ? 0
            : HashExistingPrefix(_partialFile, Math.Min(_partialFile.Length, Offer.Size));
        return ResumeOffset == 0 ? [] : _contentHasher.GetCurrentHash();
    }

    /// <summary>
    /// Begins to take bytes; the folders are made first, so that a name that cannot be costs nobody its bytes.
    /// </summary>
    /// <param name="startOffset">The offset of the first one: 0, or what is there.</param>
    /// <exception cref="IOException">The file, or a folder of it, cannot be created.</exception>
    public void BeginWriting(long startOffset)
    {
        if (startOffset == 0)
        {
            _contentHasher.GetHashAndReset();
        }

        _inbox.CreateParentDirectories(_pathComponents);
        _partialFile ??= (Offer.IsResumable ? TryAcquirePartialFile() : null) ?? CreateTemporaryFile();
        _partialFile.SetLength(startOffset);
        SetPositionAndAdjustReservation(startOffset);
    }

    /// <summary>Takes bytes.</summary>
    /// <returns>False when they are more than the file has.</returns>
    /// <exception cref="IOException">The disk is full, or broken.</exception>
    public bool Write(ReadOnlySpan<byte> bytes)
    {
        if (_partialFile is null || bytes.Length > Offer.Size - _writePosition)
        {
            return false;
        }

        _partialFile.Write(_writePosition, bytes);
        _contentHasher.AppendData(bytes);
        SetPositionAndAdjustReservation(_writePosition + bytes.Length);
        return true;
    }

    /// <summary>Gives the file its name, when it is what the sender has; removes it otherwise.</summary>
    /// <param name="digest">The SHA-256 of what the sender has.</param>
    /// <returns>The name; null when the file is damaged.</returns>
    /// <exception cref="IOException">It cannot be renamed.</exception>
    public string? VerifyAndPublish(ReadOnlySpan<byte> digest)
    {
        if (_partialFile is null)
        {
            return null;
        }

        if (_writePosition != Offer.Size || !digest.SequenceEqual(_contentHasher.GetHashAndReset()))
        {
            DeletePartialFile(_partialFile);
            return null;
        }

        return _inbox.CommitPartialFile(_partialFile, _pathComponents);
    }

    /// <summary>Removes what is there of the file, and closes it.</summary>
    public void Discard()
    {
        if (_partialFile is not null)
        {
            DeletePartialFile(_partialFile);
        }

        Dispose();
    }

    /// <summary>Closes the file. What is there of it stays when it can be resumed.</summary>
    public void Dispose()
    {
        _contentHasher.Dispose();
        if (_partialFile is not null)
        {
            if (_deletePartialFileOnDispose)
            {
                DeletePartialFile(_partialFile);
            }

            _partialFile.Dispose();
        }

        if (_holdsPartialFileLock)
        {
            _partialFileLocks.Release(PartialPath);
            _holdsPartialFileLock = false;
        }

        _inbox.ReleaseDiskReservation(_reservedDiskBytes);
        _reservedDiskBytes = 0;
    }

    private string PartialPath => _inbox.GetPartialFilePath(_pathComponents[^1], _fileIdentityHash);

    /// <summary>What cannot be removed is left behind, and goes with the other leftovers.</summary>
    private static void DeletePartialFile(PartialFile partial)
    {
        try
        {
            partial.Delete();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            partial.Dispose();
        }
    }

    /// <summary>Adds what is there to the digest.</summary>
    /// <returns>
    /// How much that was: less than was meant when the file was cut meanwhile, or nobody waits for it any more.
    /// </returns>
    private long HashExistingPrefix(PartialFile partial, long length)
    {
        var chunk = GC.AllocateUninitializedArray<byte>(HashReadChunkSize);
        var position = 0L;
        while (position < length && !_isCanceled())
        {
            var read = RandomAccess.Read(
                partial.Handle,
                chunk.AsSpan(0, (int)Math.Min(chunk.Length, length - position)),
                position
            );
            if (read == 0)
            {
                break;
            }

            _contentHasher.AppendData(chunk, 0, read);
            position += read;
        }

        return position;
    }

    /// <summary>What is before the position needs no room any more: it is on the disk.</summary>
    private void SetPositionAndAdjustReservation(long position)
    {
        var remaining = Offer.Size - position;
        _inbox.DiskSpaceTracker.AdjustReservation(_reservedDiskBytes, remaining);
        (_writePosition, _reservedDiskBytes) = (position, remaining);
    }

    /// <returns>
    /// Null when another session or process has it: the file gets a name of its own then, and cannot be resumed.
    /// </returns>
    private PartialFile? TryAcquirePartialFile()
    {
        _holdsPartialFileLock = _holdsPartialFileLock || _partialFileLocks.TryAcquire(PartialPath, _isCanceled);
        return _holdsPartialFileLock ? _inbox.TryOpenOrCreatePartialFile(_pathComponents[^1], _fileIdentityHash) : null;
    }

    private PartialFile CreateTemporaryFile()
    {
        _deletePartialFileOnDispose = true;
        return _inbox.CreatePartialFile(
            _pathComponents[^1],
            Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8))
        );
    }
}
