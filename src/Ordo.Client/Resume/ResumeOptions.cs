namespace Ordo.Client;

/// <summary>The options of <see cref="IOrdoAdmin.PlanResumeAsync"/>.</summary>
public sealed record ResumeOptions
{
    /// <summary>
    /// States that the numbers are complete for the whole cluster. The sequences that they omit then resume too, and so
    /// do new names if no sequence fails. It needs the admin permission on all names.
    /// </summary>
    public bool All { get; init; }

    /// <summary>
    /// With <see cref="All"/>, how many IDs each omitted sequence without a format skips. Such a sequence requires it.
    /// Use at least the number of IDs that it issued after the backup.
    /// </summary>
    public long? Skip { get; init; }

    /// <summary>
    /// The voids and last numbers of the old cluster. Each counter continues after them too, and the numbers are voided
    /// again. Without <see cref="All"/>, they apply only to the sequences that the numbers in use name. If the restore
    /// has exported newer numbers, that export is required. A sequence fails if a number to void is in use.
    /// </summary>
    public IReadOnlyList<VoidExport> Voids { get; init; } = [];

    /// <summary>
    /// The names of the sequences that resume even if the numbers in use end before their last number that is not
    /// void. That can repeat numbers, unless you know that no document has the missing ones.
    /// </summary>
    public IReadOnlyCollection<string> AcceptIncomplete { get; init; } = [];

    /// <summary>
    /// Returns the settings with which to create a missing sequence, given its name, unless <see cref="Voids"/> has
    /// them. Without settings, it fails.
    /// </summary>
    public Func<string, SequenceOptions?>? DefineMissing { get; init; }

    /// <summary>
    /// Whether a restored cluster must have all its configured voters before anything changes. Otherwise, new numbers
    /// may be stored on one disk only. The default is true.
    /// </summary>
    public bool WaitForVoters { get; init; } = true;

    /// <summary>How long to wait for the voters. The default is 5 minutes.</summary>
    public TimeSpan VoterTimeout { get; init; } = TimeSpan.FromMinutes(5);
}
