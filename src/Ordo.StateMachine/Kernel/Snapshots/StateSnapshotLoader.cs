using System;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Builds a state from a snapshot that arrives in chunks of any size.</summary>
/// <remarks>
/// The modules check the limits and the order of their records, and the loader checks the hash of all records. The
/// loader returns a state only if all checks pass. After an exception, the loader must not be used again.
/// </remarks>
public sealed class StateSnapshotLoader
{
    /// <summary>The maximum size of a snapshot record, in bytes. It is well above that of any command.</summary>
    private const int MaxRecordBytes = 3 * 1024 * 1024;

    private readonly OrdoState _state;
    private readonly ByteWriter _partialRecord = new(1024);
    private bool _hasReadFormatVersion;
    private ulong _recordCount;
    private int _sectionIndex = -1;
    private byte _lastKind = StateSnapshot.SectionHeaderKind;

    /// <param name="modules">The modules of the state, or null for <see cref="OrdoModules.Default"/>.</param>
    public StateSnapshotLoader(ModuleSet? modules = null) => _state = new OrdoState(modules ?? OrdoModules.Default);

    /// <summary>The hash of the records that have been loaded so far. The end record must contain it.</summary>
    internal ulong ContentHash => _state.Hash.ContentHash;

    /// <summary>Loads the next bytes of the snapshot.</summary>
    /// <exception cref="StateCorruptException">The snapshot is corrupt.</exception>
    /// <exception cref="SnapshotFormatException">
    /// The snapshot has a format or section that is not supported.
    /// </exception>
    public void LoadChunk(ReadOnlySpan<byte> chunk)
    {
        if (!_hasReadFormatVersion && chunk.Length > 0)
        {
            CheckFormatVersion(chunk[0]);
            _hasReadFormatVersion = true;
            chunk = chunk[1..];
        }

        // Copy only the bytes that complete a partial record. The other records are read in place.
        while (_partialRecord.Length > 0 && chunk.Length > 0)
        {
            var missingBytes =
                TryGetRecordBounds(_partialRecord.WrittenSpan, out var start, out var length) || length == 0
                    ? 1
                    : start + length - _partialRecord.Length;
            var count = Math.Min(missingBytes, chunk.Length);
            _partialRecord.WriteBytes(chunk[..count]);
            chunk = chunk[count..];
            if (LoadCompleteRecords(_partialRecord.WrittenSpan) > 0)
            {
                _partialRecord.Clear();
            }
        }

        _partialRecord.WriteBytes(chunk[LoadCompleteRecords(chunk)..]);
    }

    /// <summary>Returns the state, after all chunks have been loaded.</summary>
    /// <exception cref="StateCorruptException">The snapshot is incomplete or inconsistent.</exception>
    public OrdoState Complete()
    {
        if (_lastKind != StateSnapshot.EndKind || _partialRecord.Length > 0)
        {
            throw CreateCorruptException("it is truncated, or has data after its end");
        }

        if (_state.Registry.Modules.FirstOrDefault(module => !module.AreLoadedRecordsConsistent()) is { } invalid)
        {
            throw CreateCorruptException($"the records of the section '{invalid.SectionName}' contradict each other");
        }

        _state.FinishLoading();
        return _state;
    }

    private static void CheckFormatVersion(byte version)
    {
        if (version != StateSnapshot.FormatVersion)
        {
            throw new SnapshotFormatException(
                $"The snapshot has format version {version}, but this version of Ordo reads only format version "
                    + $"{StateSnapshot.FormatVersion}. Use the version of Ordo that wrote the snapshot."
            );
        }
    }

    /// <summary>Loads the complete records at the start of the bytes, and returns their total size.</summary>
    private int LoadCompleteRecords(ReadOnlySpan<byte> bytes)
    {
        var consumed = 0;
        while (TryGetRecordBounds(bytes[consumed..], out var start, out var length))
        {
            LoadRecord(bytes.Slice(consumed + start, length));
            consumed += start + length;
        }

        return consumed;
    }

    /// <summary>Reads the length prefix of a record. Returns false if the record is not complete yet.</summary>
    private bool TryGetRecordBounds(ReadOnlySpan<byte> bytes, out int start, out int length)
    {
        const int lengthBytes = 4; // Enough for a length of 2²⁸ − 1, which is above MaxRecordBytes.
        var lengthPrefix = bytes[..Math.Min(bytes.Length, lengthBytes)];
        var reader = new ByteReader(lengthPrefix);
        length = reader.ReadBoundedVarInt32(MaxRecordBytes);
        start = reader.Position;
        if (
            reader.HasFailed && (lengthPrefix.Length == lengthBytes || !lengthPrefix.IsEmpty && lengthPrefix[^1] < 0x80)
        )
        {
            throw CreateCorruptException($"a record is too long (the limit is {MaxRecordBytes} bytes)");
        }

        return !reader.HasFailed && bytes.Length - start >= length;
    }

    private void LoadRecord(ReadOnlySpan<byte> record)
    {
        if (_lastKind == StateSnapshot.EndKind)
        {
            throw CreateCorruptException("it has data after its end");
        }

        var reader = new ByteReader(record);
        var kind = reader.ReadByte();
        var isValid = kind switch
        {
            StateSnapshot.SectionHeaderKind => TryBeginSection(ref reader),
            StateSnapshot.EndKind => IsValidEndRecord(ref reader),
            _ => TryLoadModuleRecord(kind, ref reader),
        };
        if (!isValid || !reader.IsFullyConsumed)
        {
            throw CreateCorruptException($"a record of kind {kind} is invalid or out of order");
        }

        _lastKind = kind;
        _recordCount++;
    }

    /// <summary>
    /// Reads the header that starts a module's section of the snapshot. A module may have no section. The sections must
    /// appear in the order in which the modules were registered.
    /// </summary>
    private bool TryBeginSection(ref ByteReader reader)
    {
        var name = reader.ReadString();
        var version = reader.ReadByte();
        if (!reader.IsFullyConsumed)
        {
            return false;
        }

        var index = FindModuleIndex(name);
        if (index <= _sectionIndex)
        {
            return false;
        }

        var module = _state.Registry.Modules[index];
        if (version != module.SectionVersion)
        {
            throw new SnapshotFormatException(
                $"The snapshot has version {version} of the section '{name}', but this version of Ordo supports "
                    + $"version {module.SectionVersion}. Use the version of Ordo that wrote the snapshot."
            );
        }

        _sectionIndex = index;
        return true;
    }

    private int FindModuleIndex(string sectionName)
    {
        var modules = _state.Registry.Modules;
        for (var index = 0; index < modules.Count; index++)
        {
            if (modules[index].SectionName == sectionName)
            {
                return index;
            }
        }

        throw new SnapshotFormatException(
            $"The snapshot has a section '{sectionName}' that this version of Ordo does not know. Use the version of "
                + "Ordo that wrote it."
        );
    }

    private bool TryLoadModuleRecord(byte kind, ref ByteReader fields)
    {
        if (_sectionIndex < 0)
        {
            return false;
        }

        var module = _state.Registry.Modules[_sectionIndex];
        return module.CanRecordFollow(_lastKind, kind)
            && module.TryLoadRecord(kind, ref fields, new CommandContext(_state.Position, _state.ClusterTimeMs));
    }

    private bool IsValidEndRecord(ref ByteReader reader) =>
        reader.ReadUInt64() == _recordCount && reader.ReadUInt64() == ContentHash;

    private StateCorruptException CreateCorruptException(string reason) =>
        new($"The snapshot is corrupt after record {_recordCount}: {reason}.");
}
