using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A backup file in memory.</summary>
internal sealed class InMemoryBackup
{
    private readonly byte[] _bytes;
    private readonly ModuleSet _modules;

    public InMemoryBackup(OrdoState state)
    {
        var writer = new ByteWriter();
        BackupFile.Write(Guid.Empty, state, writer.WriteBytes);
        _bytes = writer.ToArray();
        _modules = state.Modules;
    }

    /// <summary>Returns a new copy of the state.</summary>
    public OrdoState LoadState()
    {
        using var file = new MemoryStream(_bytes);
        return BackupFile.Read(file, _modules).State;
    }

    /// <summary>Returns a new copy of the state, whose history is in the directory of a restore.</summary>
    public OrdoState ImportState(PendingRestore restore)
    {
        using var file = new MemoryStream(_bytes);
        return BackupFile.Read(file, restore.Import, _modules).State;
    }
}
