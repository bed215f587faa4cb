namespace Ordo.Cli.Backups;

/// <summary>What a restore would lose or repeat, given another state that exists besides its source.</summary>
internal enum StateRelation
{
    /// <summary>The other state has no number that the source lacks.</summary>
    Harmless,

    /// <summary>The other state continues the source, so it is the better one to keep.</summary>
    Newer,

    /// <summary>The source is the better state, but some counters of the other one are ahead.</summary>
    Ahead,

    /// <summary>
    /// Both have issued numbers after their histories split, possibly the same ones for different keys.
    /// </summary>
    Diverged,
}

/// <summary>Compares the source of a restore with another state.</summary>
/// <param name="Names">The sequences of the other state that a resume needs, or null for all.</param>
internal sealed record StateComparison(StateRelation Relation, IReadOnlySet<string>? Names = null)
{
    /// <summary>Whether no restore links the two clusters, so that one may have been initialized by mistake.</summary>
    public bool IsUnrelated { get; private init; }

    /// <remarks>
    /// The logs of two clusters cannot be compared, but their audit logs show which restores they share.
    /// </remarks>
    public static StateComparison Of(StateSummary source, StateSummary other)
    {
        if (other.ClusterId == source.ClusterId)
        {
            return new(other.Position > source.Position ? StateRelation.Newer : StateRelation.Harmless);
        }

        var sourceRestores = source.Restores.Except(other.Restores).ToList();
        var otherRestores = other.Restores.Except(source.Restores).ToList();
        var namesAhead = other.FindNamesAheadOf(source);
        if (sourceRestores is [.., var last] && other.Time <= last.Time)
        {
            // The source's cluster has replaced the other one. Once it has resumed, a name that it lacks was purged.
            namesAhead.RemoveWhere(name => !source.AreNewNamesSuspended && !source.Names.Contains(name));
            return WithNames(namesAhead);
        }

        if (sourceRestores.Count == 0 && otherRestores.Count == 0 && other.Time <= source.Time)
        {
            // The two were initialized separately, and the other one had stopped before the backup.
            return WithNames(namesAhead) with { IsUnrelated = true };
        }

        if (!other.MayHaveIssued && otherRestores.Count <= 1)
        {
            // Nobody has used the other cluster, but it may come from a later backup.
            return WithNames(namesAhead);
        }

        var continuesSource =
            sourceRestores.Count == 0 && otherRestores is [var first, ..] && source.Time <= first.BackupTime;
        return new(continuesSource ? StateRelation.Newer : StateRelation.Diverged)
        {
            IsUnrelated = other.Restores.Count == 0,
        };
    }

    private static StateComparison WithNames(HashSet<string> namesAhead) =>
        new(namesAhead.Count > 0 ? StateRelation.Ahead : StateRelation.Harmless, namesAhead);
}
