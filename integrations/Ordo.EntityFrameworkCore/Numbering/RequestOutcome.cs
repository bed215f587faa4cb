using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>The definite outcome of the request for a document's number.</summary>
internal abstract record RequestOutcome
{
    /// <param name="IsReplayed">Whether an earlier request with the document's key has issued the number.</param>
    public sealed record Issued(DocumentNumber Number, bool IsReplayed) : RequestOutcome;

    /// <summary>The cause lies in this document, so the others continue.</summary>
    /// <param name="OutOfOrderId">The ID that was issued, if the only problem is its order.</param>
    public sealed record Rejected(string Reason, long? OutOfOrderId = null) : RequestOutcome;
}
