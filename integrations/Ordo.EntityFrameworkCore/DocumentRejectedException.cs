namespace Ordo.EntityFrameworkCore;

/// <summary>A document is saved, but gets no number until it is corrected or retried.</summary>
/// <param name="reason">The reason that Ordo gave.</param>
public sealed class DocumentRejectedException(string reason)
    : Exception($"The document is saved, but Ordo has rejected the request for its number. {reason}");
