using Ordo.Primitives;
using Ordo.Simulation;
using Ordo.StateMachine;

namespace Ordo.Fuzzer.Targets;

/// <summary>Checks that a snapshot either fails with a documented exception, or results in a usable state.</summary>
/// <remarks>Each part of the input is one record. The target adds the lengths and a correct end record.</remarks>
internal sealed class SnapshotTarget : FuzzTarget
{
    /// <summary>The chunks are small, so that many records span two of them.</summary>
    private const int ChunkBytes = 100;

    private const long RestoreTimeMs = 1_800_000_000_000;

    /// <summary>Copies the working state. The copy reads the history of the original.</summary>
    public static OrdoState Reload(OrdoState state)
    {
        var loader = new StateSnapshotLoader(state.Modules);
        foreach (var chunk in Save(state).Chunk(ChunkBytes))
        {
            loader.LoadChunk(chunk);
        }

        var copy = loader.Complete();
        copy.History.AttachStore(state.History.Reader);
        return copy;
    }

    public static byte[] Save(OrdoState state) =>
        FuzzInput.Write(writer => state.CreateSnapshot().WriteTo(writer.WriteBytes));

    public override IEnumerable<byte[]> CreateSeeds()
    {
        var restored = SampleLog.CreateWithRegisters().State;
        restored.PrepareForRestoredCluster(configuration: [], RestoreTimeMs);
        return SampleLog.CreateAll().Select(log => log.State).Append(restored).Select(Save).Select(SplitIntoRecords);
    }

    protected override bool Execute(byte[] input)
    {
        OrdoState state;
        try
        {
            state = LoadRecords(FuzzInput.Split(input));
        }
        catch (Exception failure) when (failure is StateCorruptException or SnapshotFormatException)
        {
            return false;
        }

        UseCopy(state, copy => StateMachineTarget.CheckSameReads(state, copy));
        UseCopy(state, copy => ApplyAndReload(copy, StateExercises.UseConsumers(copy)));
        UseCopy(state, copy =>
        {
            ApplyAndReload(copy, StateExercises.UseResources(copy));
            ApplyAndReload(copy, StateExercises.RemoveNodesAndLeases(copy));
        });
        UseCopy(state, RestoreAndExpire);
        return true;
    }

    private static void UseCopy(OrdoState state, Action<OrdoState> use)
    {
        try
        {
            use(Reload(state));
        }
        catch (HistoryReadException)
        {
            // The input has only the working state, so register entries and messages are missing.
        }
    }

    private static void RestoreAndExpire(OrdoState copy)
    {
        // The time of this command makes everything expire that can expire.
        copy.PrepareForRestoredCluster(configuration: [], RestoreTimeMs);
        var origin = new Origin(new MemberId(1), Incarnation: 1, CommandNumber: 1);
        var sweep = new CommandEnvelope(
            origin,
            CommandCodec.MaxUnixTimeMs,
            null,
            new SweepTreeCommand(),
            RestoreTimeMs,
            Principal.System
        );
        copy.Apply(CommandTarget.Encode(sweep));
        Reload(copy);
    }

    private static void ApplyAndReload(OrdoState state, IEnumerable<Command> commands)
    {
        foreach (var command in commands.Where(command => command.Validate() is null).ToList())
        {
            state.ApplyDuringRestore(command, RestoreTimeMs);
        }

        Reload(state);
    }

    private static OrdoState LoadRecords(List<byte[]> records)
    {
        var loader = new StateSnapshotLoader(CounterModule.Modules);
        loader.LoadChunk([StateSnapshot.FormatVersion]);
        records.ForEach(LoadRecord);

        var end = new ByteWriter();
        end.WriteByte(StateSnapshot.EndKind);
        end.WriteUInt64((ulong)records.Count);
        end.WriteUInt64(loader.ContentHash);
        LoadRecord(end.ToArray());
        return loader.Complete();

        void LoadRecord(byte[] record) =>
            loader.LoadChunk(FuzzInput.Write(writer => writer.WriteLengthPrefixedBytes(record)));
    }

    private static byte[] SplitIntoRecords(byte[] snapshot)
    {
        List<byte[]> records = [];
        var reader = new ByteReader(snapshot.AsSpan(1));
        while (reader.ReadLengthPrefixedBytes() is [not StateSnapshot.EndKind, ..] record)
        {
            records.Add(record.ToArray());
        }

        return FuzzInput.Join(records);
    }
}
