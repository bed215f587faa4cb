using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>What a resume will change in Ordo and in the database. Read <see cref="ToString"/> first.</summary>
public sealed class NumberingResumePlan
{
    private readonly ResumePlan _plan;
    private readonly Adoption _adoption;
    private readonly string _summary;

    internal NumberingResumePlan(ResumePlan plan, Adoption adoption, string summary)
    {
        _plan = plan;
        _adoption = adoption;
        _summary = summary;
    }

    /// <summary>Gets the reasons why sequences will not change. With any error, no row is adopted.</summary>
    public IReadOnlyList<string> Errors => _plan.Errors;

    /// <summary>Creates, raises and resumes the sequences, and then adopts the rows. It is safe to repeat.</summary>
    /// <param name="cancellationToken">Ends the work. Some changes may have taken effect.</param>
    /// <returns>A task that completes when the whole plan has taken effect.</returns>
    /// <exception cref="OrdoException">The plan has errors, or Ordo failed. Sequences may have changed.</exception>
    /// <exception cref="InvalidOperationException">A number was imported after the plan was made.</exception>
    public async Task ApplyAsync(CancellationToken cancellationToken = default)
    {
        // Unadopted rows hold back new documents, so the counters must be raised first.
        await _plan.ApplyAsync(progress: null, cancellationToken).ConfigureAwait(false);
        await _adoption.ApplyAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Describes the plan for an operator. <see cref="Errors"/> has the reasons for failures.</summary>
    /// <returns>Several lines of text.</returns>
    public override string ToString() => $"{_summary}{_plan}";
}
