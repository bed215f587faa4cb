using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Which commands members may order: the level is raised once all of them can read what it brings (PROMISES 22).
/// </summary>
public sealed class FeatureLevel : IStateFeature
{
    /// <summary>What every cluster begins with: sequences and sessions.</summary>
    public const int First = 1;

    /// <summary>Topics.</summary>
    public const int Topics = 2;

    /// <summary>Members that come and go, and who may do what.</summary>
    public const int Members = 3;

    /// <summary>Clusters that were restored from a backup.</summary>
    public const int Restores = 4;

    /// <summary>Numbers as people print them.</summary>
    public const int Registers = 5;

    /// <summary>The highest level that this program knows.</summary>
    public const int Known = Registers;

    private readonly ContentHash _content;
    private LevelRow? _row; // The first level has none, so that states of before are what they were.

    internal FeatureLevel(ContentHash content) => _content = content;

    public int Now => _row?.Level ?? First;

    /// <summary>The level that a command needs.</summary>
    internal static int Of(CommandKind kind) =>
        kind switch
        {
            CommandKind.Release => Restores,
            CommandKind.SetQuotas => First,
            < CommandKind.Publish => First,
            < CommandKind.SetAccess => Topics,
            < CommandKind.CreateRegister => Members,
            _ => Registers,
        };

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        Raise(ReadLevel(ref fields));
        return CommandResult.Of(CommandStatus.Ok);
    }

    void IStateFeature.Sweep(long timeMs) { }

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        if (_row is { } row)
        {
            parts.Add(new Image(row));
        }
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        if (kind != RecordKind.Level)
        {
            return null;
        }

        var level = ReadLevel(ref fields);
        var fits = !fields.Failed && Now == First;
        Raise(fits ? level : First);
        return fits;
    }

    /// <summary>Reads a level above the first one; the reader fails for one that this program does not know.</summary>
    internal static int ReadLevel(scoped ref ByteReader reader)
    {
        var level = reader.Byte();
        if (level is <= First or > Known)
        {
            reader.Fail();
        }

        return level;
    }

    /// <summary>A level never falls.</summary>
    internal void Raise(int level)
    {
        if (level <= Now)
        {
            return;
        }

        if (_row is { } before)
        {
            _content.Remove(before);
        }

        var row = new LevelRow((byte)level);
        _content.Add(row);
        _row = row;
    }

    private sealed class Image(LevelRow row) : IImagePart
    {
        public RecordKind Kind => RecordKind.Level;

        public void WriteTo(ImageWriter writer) => writer.Record(row);
    }
}

/// <summary>
/// Raises the feature level. A member orders it before the first command that needs it, once all members know the
/// level.
/// </summary>
public sealed record RaiseLevelCommand(int To) : Command
{
    internal override CommandKind Kind => CommandKind.RaiseLevel;

    public override string? Check() =>
        To is > FeatureLevel.First and <= FeatureLevel.Known
            ? null
            : $"A feature level must be 2 to {FeatureLevel.Known}.";

    internal override void WriteFields(ByteWriter writer) => writer.Byte((byte)To);
}

internal readonly record struct LevelRow(byte Level) : IRecord
{
    public void WriteTo(ByteWriter writer)
    {
        writer.Byte((byte)RecordKind.Level);
        writer.Byte(Level);
    }
}
