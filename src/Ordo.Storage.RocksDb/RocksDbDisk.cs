namespace Ordo.Storage.RocksDb;

/// <summary>The steps of opening and saving a database that can fail.</summary>
internal enum RocksDbStep
{
    CreateDirectory,
    ImportFile,
    Open,
    OpenReadOnly,
    EnableCompaction,
    CreateTable,
    WriteMarker,
    WriteItem,
    FinishTable,
    IngestTable,
    DeleteFiles,
    DisableFileDeletions,
    ListFiles,
    ExportTable,
    VerifyManifest,
    EnableFileDeletions,
}

/// <summary>The data directory of one store. Tests derive from this class to inject faults.</summary>
/// <remarks>RocksDB does its own I/O, so a faulty <see cref="IDisk"/> would not reach it.</remarks>
internal class RocksDbDisk(PosixDisk disk)
{
    public string DataPath => disk.DirectoryPath;

    public string HistoryPath => Path.Combine(DataPath, PosixDisk.HistoryDirectoryName);

    public virtual long FreeBytes => disk.FreeBytes;

    public virtual void DeleteDirectory(string path) => Directory.Delete(path, recursive: true);

    /// <summary>Runs at each step, on the thread that opens or saves. An exception makes the step fail.</summary>
    public virtual void OnStep(RocksDbStep step) { }
}
