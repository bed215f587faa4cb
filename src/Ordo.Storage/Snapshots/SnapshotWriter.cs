using System.IO.Hashing;

namespace Ordo.Storage;

/// <summary>Writes one file of a new snapshot, and computes its checksum.</summary>
public sealed class SnapshotWriter
{
    private readonly IDiskFile _file;
    private readonly XxHash128 _hash = new();
    private long _length;
    private long _flushedLength;

    internal SnapshotWriter(IDiskFile file) => _file = file;

    /// <summary>Appends bytes without buffering them.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        _hash.Append(bytes);
        _file.Write(_length, bytes);
        _length += bytes.Length;
        if (_length - _flushedLength >= SnapshotChunk.MaxLength)
        {
            _file.Flush();
            _flushedLength = _length;
        }
    }

    internal SnapshotFile Complete(string name)
    {
        _file.Flush();
        return new SnapshotFile(name, _length, _hash.GetCurrentHashAsUInt128());
    }
}
