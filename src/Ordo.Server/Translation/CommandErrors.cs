using System.Diagnostics;
using Ordo.Primitives;
using Ordo.Server.Operations;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>
/// Turns the state machine's rejections into errors. Each message states the cause, and then what to do.
/// </summary>
internal static class CommandErrors
{
    public static OperationError FromResult(in CommandResult result, Command command)
    {
        var name = command.TargetName;
        var error = FindCommon(result, command, name)
            ?? UserErrors.Find(result, command)
            ?? SessionErrors.Find(result, command)
            ?? SequenceErrors.Find(result, command, name)
            ?? RegisterErrors.Find(result, command, name, (command as VoidNumberCommand)?.FormattedNumber ?? "")
            ?? LeaseErrors.Find(result)
            ?? LockErrors.Find(result, command, name)
            ?? ConsumerErrors.Find(result, command, name)
            ?? TopicErrors.Find(result, name)
            ?? TreeErrors.Find(result, command)
            ?? throw new UnreachableException($"No feature has an error for {result.Status}.");
        return result.IsReplayedByIdempotencyKey ? error with { IsReplayed = true } : error;
    }

    private static OperationError? FindCommon(in CommandResult result, Command command, string name) =>
        result.Status switch
        {
            CommandStatus.FeatureLevelTooLow => OperationError.Unavailable(
                "This request needs a feature that the cluster has not enabled yet. Retry in a moment."
            ),
            CommandStatus.QuotaExceeded => Quota(result.GetPayload<ExceededQuota>()),
            CommandStatus.ConfigurationMismatch => new(
                OrdoErrorCode.ConfigurationMismatch,
                DescribeMismatch(result, command, name)
            ),
            _ => null,
        };

    private static OperationError Quota(ExceededQuota exceeded) =>
        new(
            exceeded.Resource == QuotaResource.Responses
                ? OrdoErrorCode.ResponseQuotaExceeded
                : OrdoErrorCode.QuotaExceeded,
            QuotaAdvice.FormatRejection(exceeded)
        );

    private static string DescribeMismatch(in CommandResult result, Command? command, string name)
    {
        var (setting, existing, requested) = result.GetPayload<SettingMismatch>();
        var difference = $"{FormatSetting(setting, existing)}, but the request has {FormatSetting(setting, requested)}";
        return command switch
        {
            AcquireLockCommand =>
                $"The lock '{name}' is in use with {difference}. Use the same maximum as its holders.",
            TopicCommand =>
                $"The topic '{name}' exists with {difference}. Use the existing settings, or update the topic.",
            _ => $"The sequence '{name}' exists with {difference}. Use the existing settings, which "
                + $"{ShellCommand.Mention($"ordo seq get {name}")} lists, or choose another name.",
        };
    }

#pragma warning disable CS8524 // The payload's decoder accepts only defined settings.
    private static string FormatSetting(ResourceSetting setting, string value) =>
        (setting, value) switch
        {
            (ResourceSetting.Start, _) => $"start {value}",
            (ResourceSetting.Step, _) => $"step {value}",
            (ResourceSetting.KeyRetentionMs, _) => $"a key retention of {value} ms",
            (ResourceSetting.Format, "") => "no format",
            (ResourceSetting.Format, _) => $"the format '{value}'",
            (ResourceSetting.Period, "") => "no period",
            (ResourceSetting.Period, _) => $"the period '{value}'",
            (ResourceSetting.YearStart, _) => $"a year that begins on {value}",
            (ResourceSetting.Chronological, _) => $"'chronological' set to {value.ToLowerInvariant()}",
            (ResourceSetting.MaxLength, "0") => "no maximum length",
            (ResourceSetting.MaxLength, _) => $"a maximum length of {value}",
            (ResourceSetting.PeriodStartId, "") => "no separate start for that period",
            (ResourceSetting.PeriodStartId, _) => $"start {value}",
            (ResourceSetting.MaxMessages, "0") => "no limit on messages",
            (ResourceSetting.MaxMessages, _) => $"a maximum of {value} messages",
            (ResourceSetting.MaxBytes, "0") => "no limit on bytes",
            (ResourceSetting.MaxBytes, _) => $"a maximum of {value} bytes",
            (ResourceSetting.MaxAgeMs, "0") => "no maximum age",
            (ResourceSetting.MaxAgeMs, _) => $"a maximum age of {value} ms",
            (ResourceSetting.Limit, _) => $"a maximum of {value} holders",
        };
#pragma warning restore CS8524
}
