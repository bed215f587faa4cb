using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>
/// Formats the error for a rejected restore option such as <c>--above</c>. These options specify where a restored
/// sequence continues.
/// </summary>
internal static class RestoreFenceReleaseError
{
    public static string Format(ReleaseFenceCommand release, CommandResult result) =>
        result switch
        {
            { Status: CommandStatus.SequenceNotFound } =>
                $"The backup has no sequence '{release.SequenceName}'. Run the restore again without the "
                    + "options that name this sequence. Then create the sequence with its previous settings, "
                    + "and specify its last number with 'ordo seq release'.",
            { Status: CommandStatus.LastNumberRequired } =>
                $"The last number of '{release.SequenceName}' is unknown. An earlier restore blocked this sequence "
                    + "to prevent duplicates. It was still blocked when this backup was taken. Specify its last "
                    + $"number with --above {release.SequenceName}=NUMBER, or use --never-used "
                    + $"{release.SequenceName} if it never issued a number.",
            { Status: CommandStatus.SequenceAlreadyUsed } =>
                $"The backup shows that '{release.SequenceName}' has issued numbers, so it cannot be treated as "
                    + $"never used. Specify its last number with --above {release.SequenceName}=NUMBER.",
            { Status: CommandStatus.RegisterNotFound } => $"'{release.SequenceName}' has no format in the backup. "
                + "Specify its last ID as a plain integer, such as 17.",
            { Status: CommandStatus.FormattedNumberRequired } =>
                $"A number in --above does not match the format that '{release.SequenceName}' has in the backup. "
                    + "Specify the last number in its full format, such as INV-2026-00017. If the format changed "
                    + "after the backup, run the restore again without this --above value. Then set the new format "
                    + "with 'ordo seq set', and pass the number to 'ordo seq release --above'.",
            { Payload: ExceededQuota { Resource: QuotaResource.Registers } } =>
                $"The restore cannot record the numbers that '{release.SequenceName}' issued after the backup. They "
                    + "would exceed the register quota, which limits how many numbers the cluster stores. Check "
                    + "the number that you passed to --above. If it is correct, run the restore again without that "
                    + "option, free space with 'ordo seq register --archive', and then pass the number to 'ordo "
                    + "seq release'.",
            { Status: CommandStatus.QuotaExceeded } =>
                $"Adding the sequence '{release.SequenceName}' would exceed the cluster's quota. Run the restore "
                    + "again without the options that name this sequence. Then start the cluster, remove an unused "
                    + "sequence with 'ordo seq rm', and pass the omitted options to 'ordo seq release'.",
            _ => (release.SequenceName.Length == 0 ? "A sequence" : $"'{release.SequenceName}'")
                + $" would exceed {long.MaxValue}, the largest possible ID. "
                + "Pass a smaller number to --above or --advance.",
        };
}
