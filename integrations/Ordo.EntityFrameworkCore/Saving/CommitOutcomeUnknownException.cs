namespace Ordo.EntityFrameworkCore;

/// <summary>The connection failed during the commit of a document, and the commit could not be confirmed.</summary>
/// <remarks>
/// Either all changes of the transaction were saved, or none. If they were saved, the document gets its number in the
/// background. This is not a <c>DbUpdateException</c>, so an execution strategy does not repeat the transaction.
/// </remarks>
/// <param name="innerException">The failure of the commit.</param>
public sealed class CommitOutcomeUnknownException(Exception innerException)
    : Exception(
        "The connection failed during the commit, so all changes of the transaction may have been saved. Look for the "
            + "document before you repeat any of them.",
        innerException
    );
