using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>Explains why a restore could not release a fence, and what to do instead.</summary>
internal static class RestoreFenceReleaseError
{
    public static string Format(ReleaseFenceCommand release, CommandResult result) =>
        result switch
        {
            { Status: CommandStatus.SequenceNotFound } =>
                $"The backup has no sequence '{release.SequenceName}'. Restore without it, create it with the "
                    + "settings that it had, and then state its last number with 'ordo seq release'.",
            { Status: CommandStatus.LastNumberRequired } =>
                $"'{release.SequenceName}' was already fenced in the backup, so it may have issued numbers "
                    + "that the backup does not know. "
                    + $"State its last number with --above {release.SequenceName}=NUMBER, or use --never-used "
                    + $"{release.SequenceName} if it never issued any.",
            { Status: CommandStatus.SequenceAlreadyUsed } =>
                $"The backup shows that '{release.SequenceName}' has issued numbers. State the last one with "
                    + $"--above {release.SequenceName}=NUMBER.",
            { Status: CommandStatus.RegisterNotFound } =>
                $"'{release.SequenceName}' has no format in the backup. State its last ID instead.",
            { Status: CommandStatus.FormattedNumberRequired } =>
                $"A number does not match the format that '{release.SequenceName}' has in the backup. State "
                    + "the last number as it is printed. "
                    + "If the format changed after the backup, restore without this number, set the format again, "
                    + "and then run 'ordo seq release'.",
            { Payload: ExceededQuota { Resource: QuotaResource.Registers } } =>
                $"The register of '{release.SequenceName}' has no capacity for the missing numbers. Check the "
                    + "number. If it is correct, restore without it, archive the register, and then run 'ordo seq "
                    + "release'.",
            { Status: CommandStatus.QuotaExceeded } =>
                $"There is no capacity for the sequence '{release.SequenceName}'. Restore without it, and "
                    + "remove another sequence first.",
            _ =>
                $"{(release.SequenceName.Length == 0 ? "A sequence" : $"'{release.SequenceName}'")} would exceed {long.MaxValue}. Use a smaller number.",
        };
}
