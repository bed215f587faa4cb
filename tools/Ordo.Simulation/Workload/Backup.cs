using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>A backup file in memory.</summary>
internal sealed class Backup
{
    private readonly byte[] _bytes;

    public Backup(OrdoState state)
    {
        var writer = new ByteWriter();
        BackupFile.Write(Guid.Empty, state.Capture(), writer.Raw);
        _bytes = writer.ToArray();
    }

    /// <summary>Returns a new copy of the state.</summary>
    public OrdoState Load()
    {
        using var file = new MemoryStream(_bytes);
        return BackupFile.Read(file).State;
    }
}
