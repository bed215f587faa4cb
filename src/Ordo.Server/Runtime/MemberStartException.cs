namespace Ordo.Server.Runtime;

/// <summary>A member cannot start with its directory. The message is one line and says what to do.</summary>
public sealed class MemberStartException(string message, Exception innerException) : Exception(message, innerException);
