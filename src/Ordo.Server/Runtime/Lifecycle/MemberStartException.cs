namespace Ordo.Server.Runtime;

/// <summary>The exception that is thrown when a member cannot open its data directory.</summary>
/// <param name="message">One line that states the cause and the remedy.</param>
/// <param name="innerException">The underlying error.</param>
internal sealed class MemberStartException(string message, Exception innerException)
    : Exception(message, innerException);
