namespace Ordo.Transfer.Storage;

/// <summary>
/// Reserves disk space for transfers in progress, while leaving <see cref="InboxOptions.MinFreeSpace"/> bytes free.
/// This class is thread-safe.
/// </summary>
internal sealed class DiskSpaceTracker(InboxOptions options)
{
    private readonly Lock _lock = new();
    private long _reservedBytes;

    public long ReservedBytes
    {
        get
        {
            lock (_lock)
            {
                return _reservedBytes;
            }
        }
    }

    /// <summary>Reserves space for a file until <see cref="AdjustReservation"/> releases it.</summary>
    /// <param name="existingBytes">The bytes that are already on disk and need no reservation.</param>
    /// <param name="error">The reason for a failure, as a lowercase clause. It is shown on this machine.</param>
    /// <param name="peerError">The reason that is reported to the sender. It omits details of this machine.</param>
    public bool TryReserve(long size, long existingBytes, out string error, out string peerError)
    {
        if (size > options.MaxFileSize)
        {
            peerError = error =
                $"the file has {size} bytes, but the receiver's --max-size limit is {options.MaxFileSize}";
            return false;
        }

        if (!TryGetFreeSpace(out var free, out error))
        {
            peerError = "the target directory is unavailable";
            return false;
        }

        var requiredBytes = Math.Max(0, size - existingBytes);
        lock (_lock)
        {
            if (requiredBytes <= free - _reservedBytes)
            {
                _reservedBytes += requiredBytes;
                peerError = "";
                return true;
            }

            error =
                $"not enough disk space for {requiredBytes} bytes ({Math.Max(0, free - _reservedBytes)} bytes are "
                + $"available, not counting the {options.MinFreeSpace} bytes that the receiver always leaves free)";
            peerError = $"not enough disk space for {requiredBytes} bytes";
            return false;
        }
    }

    /// <summary>
    /// Changes how much disk space is reserved for a file. Call this after writing, truncating or closing the file.
    /// </summary>
    public void AdjustReservation(long oldBytes, long newBytes)
    {
        lock (_lock)
        {
            _reservedBytes += newBytes - oldBytes;
        }
    }

    private bool TryGetFreeSpace(out long free, out string error)
    {
        try
        {
            (free, error) = (new DriveInfo(options.Directory).AvailableFreeSpace - options.MinFreeSpace, "");
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            (free, error) = (0, $"cannot access the target directory: {exception.Message}");
            return false;
        }
    }
}
