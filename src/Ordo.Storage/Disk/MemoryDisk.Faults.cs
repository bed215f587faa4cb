using Ordo.Primitives;

namespace Ordo.Storage;

/// <content>This file injects faults. The member under test sees them as faults of a real disk.</content>
public sealed partial class MemoryDisk
{
    private long _operationsUntilTotalFailure = long.MaxValue;
    private int _flushesUntilFailure = -1;
    private SeededRandom? _partialFlushRandom;
    private int _writesUntilFailure = -1;
    private int _partialWriteBytes;
    private int _partialWriteAlignment = 1;

    /// <summary>
    /// Makes one file or directory flush fail. The parameter <paramref name="after"/> sets how many flushes succeed
    /// first.
    /// </summary>
    /// <remarks>
    /// The affected writes stay readable until <see cref="SimulatePowerLoss"/>. By default, they never become durable.
    /// If <paramref name="partialFlushRandom"/> is set, a random subset of them becomes durable.
    /// </remarks>
    public void InjectFlushFailure(int after = 0, SeededRandom? partialFlushRandom = null)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(after);
        _flushesUntilFailure = after;
        _partialFlushRandom = partialFlushRandom;
    }

    /// <summary>
    /// Makes one write fail partway through. The parameter <paramref name="after"/> sets how many writes succeed first.
    /// </summary>
    /// <param name="alignment">The partial write is shortened to end at a multiple of this file offset.</param>
    public void InjectWriteFailure(int after = 0, int partialBytes = 0, int alignment = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(after);
        _writesUntilFailure = after;
        _partialWriteBytes = partialBytes;
        _partialWriteAlignment = alignment;
    }

    /// <summary>
    /// Lets the given number of mutating operations succeed. All later ones fail until a process kill or power loss is
    /// simulated.
    /// </summary>
    public void InjectFailureUntilRestart(long afterOperations) => _operationsUntilTotalFailure = afterOperations;

    /// <summary>Flips bits in one byte to simulate media corruption.</summary>
    public void FlipBits(string name, long offset, byte mask)
    {
        lock (_lock)
        {
            GetFile(name).FlipBits(offset, mask);
        }
    }

    /// <summary>Replaces a file durably to simulate an external edit.</summary>
    public void SetFileContent(string name, ReadOnlySpan<byte> content)
    {
        lock (_lock)
        {
            var file = new MemoryFile();
            file.Write(0, content);
            file.Flush();
            _files[name] = file;
            _durableFiles[name] = file;
        }
    }

    /// <summary>Copies the currently readable content to a new disk, like a file backup or a VM snapshot.</summary>
    public MemoryDisk Copy()
    {
        lock (_lock)
        {
            var copy = new MemoryDisk(CapacityBytes);
            foreach (var name in _files.Keys)
            {
                copy.SetFileContent(name, ReadAllBytes(name));
            }

            return copy;
        }
    }

    private void ClearFaults()
    {
        _operationsUntilTotalFailure = long.MaxValue;
        _flushesUntilFailure = -1;
        _writesUntilFailure = -1;
        _partialFlushRandom = null;
    }

    private void BeginOperation()
    {
        MutatingOperationCount++;
        if (_operationsUntilTotalFailure-- <= 0)
        {
            _operationsUntilTotalFailure = 0;
            throw new IOException("Injected fault: the disk is not responding.");
        }
    }

    private bool CountDownToFlushFailure() => _flushesUntilFailure >= 0 && _flushesUntilFailure-- == 0;

    private void WriteWithFaultInjection(MemoryFile file, string name, long offset, ReadOnlySpan<byte> bytes)
    {
        BeginOperation();
        if (_writesUntilFailure >= 0 && _writesUntilFailure-- == 0)
        {
            var end = (offset + _partialWriteBytes) / _partialWriteAlignment * _partialWriteAlignment;
            file.Write(offset, bytes[..(int)Math.Clamp(end - offset, 0, bytes.Length)]);
            throw new IOException($"Injected fault: the write to '{name}' failed.");
        }

        var growth = Math.Max(0, offset + bytes.Length - file.VisibleContent.Length);
        var freeBytes = growth == 0 ? 0 : Math.Max(0, CapacityBytes - UsedBytes);
        if (growth > freeBytes)
        {
            file.Write(offset, bytes[..(int)Math.Max(0, bytes.Length - (growth - freeBytes))]);
            throw new DiskFullException(name);
        }

        file.Write(offset, bytes);
    }

    private void FlushWithFaultInjection(MemoryFile file, string name)
    {
        BeginOperation();
        if (CountDownToFlushFailure())
        {
            file.SimulateFailedFlush(_partialFlushRandom);
            throw new IOException($"Injected: the flush of '{name}' failed because of a simulated disk fault.");
        }

        file.Flush();
    }
}
