using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>What became of one request for a document's number.</summary>
internal abstract record RequestOutcome
{
    /// <summary>Ordo has issued a number for the document's key, now or earlier.</summary>
    public sealed record Issued(DocumentNumber Number) : RequestOutcome;

    public abstract record Failed(string Reason) : RequestOutcome;

    /// <summary>The request had no effect, and the cause lies in this document.</summary>
    public sealed record Rejected(string Reason) : Failed(Reason);

    /// <summary>The request had no effect, and the cause affects the whole sequence until it is fixed.</summary>
    public sealed record Postponed(string Reason) : Failed(Reason);

    /// <summary>The request may have issued a number that is not stored.</summary>
    public sealed record Unresolved(string Reason) : Failed(Reason);
}
