namespace Ordo.TestKit;

/// <summary>A process failed, a wait timed out, or a prerequisite is missing.</summary>
public sealed class TestKitException(string message) : InvalidOperationException(message);
