using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>The definite outcome of the request for a document's number.</summary>
internal abstract record RequestOutcome
{
    /// <param name="IsReplayed">Whether an earlier request with the document's key has issued the number.</param>
    public sealed record Issued(DocumentNumber Number, bool IsReplayed) : RequestOutcome;

    /// <summary>The cause lies in this document, so the others continue.</summary>
    /// <param name="IssuedId">The ID that was issued, if the document can still get that number.</param>
    public sealed record Rejected(string Reason, long? IssuedId = null) : RequestOutcome;
}
