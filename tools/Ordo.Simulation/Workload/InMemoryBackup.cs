using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A backup file in memory.</summary>
internal sealed class InMemoryBackup
{
    private readonly byte[] _bytes;

    public InMemoryBackup(IStateView state)
    {
        var writer = new ByteWriter();
        BackupFile.Write(Guid.Empty, state.CreateSnapshot(), writer.WriteBytes);
        _bytes = writer.ToArray();
    }

    /// <summary>Returns a new copy of the state.</summary>
    public OrdoState LoadState()
    {
        using var file = new MemoryStream(_bytes);
        return BackupFile.Read(file, CounterModule.Modules).State;
    }
}
