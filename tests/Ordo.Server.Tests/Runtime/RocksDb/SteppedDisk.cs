using Ordo.Storage;
using Ordo.Storage.RocksDb;

namespace Ordo.Server.Tests.Runtime;

/// <summary>A real data directory on which each step of the store and of the snapshot can fail.</summary>
internal sealed class SteppedDisk : RocksDbDisk, IDisk
{
    private readonly PosixDisk _disk;

    public SteppedDisk(PosixDisk disk)
        : base(disk) => _disk = disk;

    public static IReadOnlyList<string> AllSteps { get; } =
    [.. Enum.GetNames<RocksDbStep>(), nameof(CreateFile), nameof(RenameFile), nameof(FlushDirectory)];

    /// <summary>Receives one of <see cref="AllSteps"/>. An exception makes the step fail.</summary>
    public Action<string>? OnAnyStep { get; set; }

    /// <summary>The free space that the disk reports. It does not limit writes.</summary>
    public long ReportedFreeBytes { get; set; } = long.MaxValue;

    public override long FreeBytes => ReportedFreeBytes;

    public bool CanDeleteDirectories { get; set; } = true;

    public long TotalBytes => _disk.TotalBytes;

    /// <summary>Runs an action at each occurrence of a step.</summary>
    public void RunAt(RocksDbStep step, Action action) =>
        OnAnyStep = name =>
        {
            if (name == step.ToString())
            {
                action();
            }
        };

    public void FailAt(RocksDbStep step, Exception failure) => RunAt(step, () => throw failure);

    public override void DeleteDirectory(string path) =>
        base.DeleteDirectory(CanDeleteDirectories ? path : throw new IOException("The directory is in use."));

    public override void OnStep(RocksDbStep step) => OnAnyStep?.Invoke(step.ToString());

    public IDiskFile CreateFile(string name)
    {
        OnAnyStep?.Invoke(nameof(CreateFile));
        return _disk.CreateFile(name);
    }

    public void RenameFile(string from, string to)
    {
        OnAnyStep?.Invoke(nameof(RenameFile));
        _disk.RenameFile(from, to);
    }

    /// <remarks>These tests never lose the page cache, so a real flush would only make them slower.</remarks>
    public void FlushDirectory() => OnAnyStep?.Invoke(nameof(FlushDirectory));

    public IReadOnlyList<string> ListFiles() => _disk.ListFiles();

    public IDiskFile OpenFile(string name, FileAccess access = FileAccess.ReadWrite) => _disk.OpenFile(name, access);

    public void DeleteFile(string name) => _disk.DeleteFile(name);

    public void QuarantineFile(string name, string folder) => _disk.QuarantineFile(name, folder);

    public IDisposable? TryLockFile(string name) => _disk.TryLockFile(name);
}
