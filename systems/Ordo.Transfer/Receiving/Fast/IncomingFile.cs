using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Storage;

namespace Ordo.Transfer.Receiving.Fast;

/// <summary>A file being received, with a running digest of its content.</summary>
/// <remarks>
/// A resumable file is kept after an interruption, under a name derived from its <see cref="FileIdentity"/>.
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

    /// <summary>
    /// The offset at which the transfer can resume. An earlier session wrote the bytes before this offset.
    /// </summary>
    public long ResumeOffset { get; private set; }

    /// <summary>Validates the offered path and reserves disk space for the missing bytes.</summary>
    /// <param name="isCanceled">Returns true to stop hashing or waiting for a lock.</param>
    /// <param name="error">The reason for a rejection, as a lowercase clause. It is shown on this machine.</param>
    /// <param name="peerError">The reason that is reported to the sender. It omits details of this machine.</param>
    /// <returns>The file, or null if the offer is rejected.</returns>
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

    /// <summary>The requested path, with <c>/</c> as the separator.</summary>
    public string RelativePath => string.Join('/', _pathComponents);

    /// <summary>Computes the hexadecimal hash that is part of the partial file's name.</summary>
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

    /// <summary>Opens and hashes the partial file of an earlier session.</summary>
    /// <returns>Its SHA-256, or an empty array if the file is missing, empty or in use.</returns>
    /// <exception cref="IOException">The partial file cannot be read.</exception>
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

    /// <summary>Prepares for writing. Directories are created first, so that an unusable path fails early.</summary>
    /// <param name="startOffset">Either 0 or <see cref="ResumeOffset"/>.</param>
    /// <exception cref="IOException">The file or a parent directory cannot be created.</exception>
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

    /// <summary>Appends bytes. Returns false if the file is not open or would exceed its offered size.</summary>
    /// <exception cref="IOException">The write failed.</exception>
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

    /// <summary>
    /// Moves the file to its final name if it has the size and SHA-256 that the sender announced. Otherwise, deletes
    /// it.
    /// </summary>
    /// <returns>The stored name, or null if verification failed.</returns>
    /// <exception cref="IOException">The file cannot be renamed.</exception>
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

    /// <summary>Deletes and closes the partial file.</summary>
    public void Discard()
    {
        if (_partialFile is not null)
        {
            DeletePartialFile(_partialFile);
        }

        Dispose();
    }

    /// <summary>Closes the file. A partial file is kept only if it is resumable.</summary>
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

    /// <summary>Deletes a partial file. If that fails, the periodic cleanup tries again later.</summary>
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

    /// <summary>Adds the bytes that an earlier session wrote to the file's running SHA-256.</summary>
    /// <returns>
    /// The number of bytes hashed. It is less than requested if the file was truncated or the session was closed.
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

    /// <summary>Sets the write position, and keeps disk space reserved only for the remaining bytes.</summary>
    private void SetPositionAndAdjustReservation(long position)
    {
        var remaining = Offer.Size - position;
        _inbox.DiskSpaceTracker.AdjustReservation(_reservedDiskBytes, remaining);
        (_writePosition, _reservedDiskBytes) = (position, remaining);
    }

    /// <returns>
    /// The partial file, or null if it is unavailable, for example because another session or process uses it. The
    /// caller then writes to a temporary file, from which a transfer cannot resume.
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
