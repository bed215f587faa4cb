namespace Ordo.Transfer.Storage;

/// <summary>
/// The room for files: what the disk has free, less a reserve and what is set aside for files on their way.
/// </summary>
/// <remarks>Any thread may call it.</remarks>
/// <param name="options">The directory, and how much of it files may take.</param>
internal sealed class DiskSpaceTracker(InboxOptions options)
{
    private readonly Lock _lock = new();
    private long _reservedBytes;

    /// <summary>How many bytes are set aside.</summary>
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

    /// <summary>Sets room aside for a file, until <see cref="AdjustReservation"/> gives it back.</summary>
    /// <param name="existingBytes">How much of it lies in the directory already; only the rest is set aside.</param>
    /// <param name="error">Why there is none, as the end of a sentence for whoever runs the receiver.</param>
    /// <param name="peerError">The same for the sender, who learns nothing of this machine by it.</param>
    public bool TryReserve(long size, long existingBytes, out string error, out string peerError)
    {
        if (size > options.MaxFileSize)
        {
            peerError = error = $"it has {size} bytes, allowed are {options.MaxFileSize}";
            return false;
        }

        if (!TryGetFreeSpace(out var free, out error))
        {
            peerError = "its directory is not there";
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
                $"the disk has no room for {requiredBytes} bytes: {Math.Max(0, free - _reservedBytes)} are free beside the {options.MinFreeSpace} that stay free";
            peerError = $"its disk has no room for {requiredBytes} bytes";
            return false;
        }
    }

    /// <summary>What is set aside for a file becomes more or less, as its bytes come to the disk or leave it.</summary>
    /// <param name="oldBytes">How much was set aside for it, in bytes.</param>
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
            (free, error) = (0, $"the directory is not there any more: {exception.Message}");
            return false;
        }
    }
}
