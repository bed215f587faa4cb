using System.Diagnostics.CodeAnalysis;
using System.IO.Hashing;
using Ordo.StateMachine;
using Ordo.Storage;

namespace Ordo.Replication;

/// <summary>Reads a backup from an archive or a directory.</summary>
/// <remarks>
/// The files of an archive can be read only once, in the order of the manifest. Damage is reported as an
/// <see cref="InvalidDataException"/>.
/// </remarks>
public sealed class Backup(BackupManifest manifest, Func<SnapshotFile, Stream> openFile)
{
    internal const int ChunkBytes = 64 * 1024;
    public const string CorruptMessage =
        "The backup is truncated or corrupt. Use another one, such as an older .manifest file in its directory.";

    public BackupManifest Manifest => manifest;

    /// <summary>Reads a file, and verifies it at its end. Each chunk is valid until the next one is read.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Read(SnapshotFile file)
    {
        using var input = openFile(file);
        RequireIntact(input.Length == file.SizeBytes);
        var hash = new XxHash128();
        var buffer = new byte[Math.Min(ChunkBytes, file.SizeBytes)];
        while (input.Read(buffer) is > 0 and var count)
        {
            hash.Append(buffer.AsSpan(0, count));
            yield return buffer.AsMemory(0, count);
        }

        RequireIntact(hash.GetCurrentHashAsUInt128() == file.Checksum);
    }

    /// <summary>Copies the files and loads the state, which can read its history until the target is closed.</summary>
    /// <param name="onProgress">Receives the number of bytes that have been copied.</param>
    public OrdoState Load(SnapshotImport target, ModuleSet? modules = null, Action<long>? onProgress = null)
    {
        target.CopyFiles(manifest.Snapshot.Files, Read, onProgress);
        var state = StateFiles.Load(target.Snapshots, manifest.Snapshot.StateFile, modules ?? OrdoModules.Default);
        target.AttachHistory(state, manifest.Snapshot.HistoryFiles);
        return state;
    }

    /// <exception cref="InvalidDataException">The condition is false.</exception>
    public static void RequireIntact([DoesNotReturnIf(false)] bool condition)
    {
        if (!condition)
        {
            throw new InvalidDataException(CorruptMessage);
        }
    }
}
