using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// The fields of a command on a sequence, read in place. Each kind of command sets its own; the others are empty.
/// </summary>
internal ref struct SequenceRequest
{
    public ReadOnlySpan<byte> Name { get; private set; }

    public int Count { get; private set; }

    public bool CreateIfMissing { get; private set; }

    /// <summary>The key; empty when there is none.</summary>
    public ReadOnlySpan<byte> Key { get; private set; }

    public long Start { get; private set; }

    public long Step { get; private set; }

    /// <summary>How long keys are kept, in milliseconds; 0 when the command does not say.</summary>
    public long KeyRetentionMs { get; private set; }

    /// <summary>
    /// Above which id a sequence goes on, and how many ids it leaves out; 0 when the command does not say.
    /// </summary>
    public long Above { get; private set; }

    public long Advance { get; private set; }

    public bool AllowNew { get; private set; }

    public bool NeverUsed { get; private set; }

    /// <summary>
    /// Reads the fields of a command of this kind; the reader fails when they break a rule, and for any other kind.
    /// </summary>
    public static SequenceRequest Read(CommandKind kind, scoped ref ByteReader reader)
    {
        switch (kind)
        {
            case CommandKind.Next:
                return ReadNext(ref reader);
            case CommandKind.CreateSequence:
                return ReadCreate(ref reader);
            case CommandKind.RemoveSequence:
                return ReadRemove(ref reader);
            case CommandKind.SetKeyRetention:
                return ReadSetKeyRetention(ref reader);
            case CommandKind.Release:
                return ReadRelease(ref reader);
            default:
                reader.Fail();
                return default;
        }
    }

    public readonly Command ToCommand(CommandKind kind) =>
        kind switch
        {
            CommandKind.Next => new NextCommand(
                Encoding.ASCII.GetString(Name),
                Count,
                CreateIfMissing,
                Key.IsEmpty ? null : Encoding.ASCII.GetString(Key)
            ),
            CommandKind.CreateSequence => new CreateSequenceCommand(
                Encoding.ASCII.GetString(Name),
                Start,
                Step,
                KeyRetentionMs == 0 ? null : KeyRetentionMs
            ),
            CommandKind.RemoveSequence => new RemoveSequenceCommand(Encoding.ASCII.GetString(Name)),
            CommandKind.Release => new ReleaseCommand(Encoding.ASCII.GetString(Name), Above, Advance)
            {
                AllowNew = AllowNew,
                NeverUsed = NeverUsed,
            },
            _ => new SetKeyRetentionCommand(Encoding.ASCII.GetString(Name), KeyRetentionMs),
        };

    private static SequenceRequest ReadNext(scoped ref ByteReader reader)
    {
        var request = new SequenceRequest
        {
            Name = reader.Blob(),
            Count = reader.Count(SequenceRules.MaxCount),
            CreateIfMissing = reader.Bool(),
            Key = reader.Blob(),
        };
        if (
            !SequenceName.IsValid(request.Name)
            || request.Count == 0
            || !(request.Key.IsEmpty || RequestKey.IsValid(request.Key))
        )
        {
            reader.Fail();
        }

        return request;
    }

    private static SequenceRequest ReadCreate(scoped ref ByteReader reader)
    {
        var request = new SequenceRequest
        {
            Name = reader.Blob(),
            Start = (long)reader.Var(),
            Step = (long)reader.Var(),
            KeyRetentionMs = (long)reader.Var(),
        };
        var error = SequenceRules.CheckStart(request.Start)
            ?? SequenceRules.CheckStep(request.Step)
            ?? (request.KeyRetentionMs == 0 ? null : RequestKey.CheckRetention(request.KeyRetentionMs));
        if (error is not null || !SequenceName.IsValid(request.Name))
        {
            reader.Fail();
        }

        return request;
    }

    private static SequenceRequest ReadRemove(scoped ref ByteReader reader)
    {
        var request = new SequenceRequest { Name = reader.Blob() };
        if (!SequenceName.IsValid(request.Name))
        {
            reader.Fail();
        }

        return request;
    }

    private static SequenceRequest ReadRelease(scoped ref ByteReader reader)
    {
        var request = new SequenceRequest
        {
            Name = reader.Blob(),
            Above = (long)reader.Var(),
            Advance = (long)reader.Var(),
            AllowNew = reader.Bool(),
            NeverUsed = reader.Bool(),
        };
        if (
            request.Above < 0
            || request.Advance < 0
            || (request.AllowNew && (request.Above > 0 || request.Advance > 0))
            || (request.NeverUsed && (request.Name.IsEmpty || request.AllowNew))
            || (request.NeverUsed && (request.Above > 0 || request.Advance > 0))
            || (request.Above > 0 && (request.Advance > 0 || request.Name.IsEmpty))
            || !(request.Name.IsEmpty || SequenceName.IsValid(request.Name))
        )
        {
            reader.Fail();
        }

        return request;
    }

    private static SequenceRequest ReadSetKeyRetention(scoped ref ByteReader reader)
    {
        var request = new SequenceRequest { Name = reader.Blob(), KeyRetentionMs = (long)reader.Var() };
        if (!SequenceName.IsValid(request.Name) || RequestKey.CheckRetention(request.KeyRetentionMs) is not null)
        {
            reader.Fail();
        }

        return request;
    }
}
