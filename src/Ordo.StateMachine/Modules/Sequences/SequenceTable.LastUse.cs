using System;

namespace Ordo.StateMachine;

// This file records when each sequence was last used. Operators delete sequences by that time, so it may be too late,
// but never too early. Closing or trimming a period does not count, because it often precedes a deletion.
internal sealed partial class SequenceTable
{
    public long? FindLastUseMs(string name)
    {
        // A sequence without an hour was last used before the feature level rose, at an unknown time.
        var hour = Find(name)?.Row.LastUseHour;
        if (hour == 0)
        {
            hour = ToHour(services.Core.SecondLevelAtMs ?? 0);
        }

        return hour > 0 ? hour * TimeSpan.MillisecondsPerHour : null;
    }

    /// <summary>Records a use. It changes the row only if the hour is another one.</summary>
    internal void RecordUse(Sequence sequence, CommandContext context)
    {
        var hour = GetHourOfUse(context);
        if (sequence.Row.LastUseHour != hour)
        {
            sequence.Update(sequence.Row with { LastUseHour = hour });
        }
    }

    /// <summary>Records a use of an existing sequence if the command has succeeded, and returns the result.</summary>
    internal CommandResult RecordUseIfOk(string name, in CommandResult result, CommandContext context)
    {
        if (result.Status == CommandStatus.Ok && Find(name) is { } sequence)
        {
            RecordUse(sequence, context);
        }

        return result;
    }

    /// <summary>An administrative command without an effect has no audit record, so it must change nothing.</summary>
    private CommandResult RecordUseIfChanged(string name, in CommandResult result, CommandContext context) =>
        result.ChangedNothing ? result : RecordUseIfOk(name, result, context);

    /// <remarks>The hour can be lower than the stored one, which corrects that of a member with a fast clock.</remarks>
    private int GetHourOfUse(CommandContext context) =>
        services.HasFeatureLevel(FeatureLevel.Second) ? ToHour(context.LatestTimeMs) : 0;

    private static int ToHour(long timeMs) => (int)(timeMs / TimeSpan.MillisecondsPerHour);
}
