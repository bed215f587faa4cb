namespace Ordo.EndToEnd.Tests;

/// <summary>The exit codes with which the CLI reports a failed request.</summary>
internal static class ExitCodes
{
    public const int Rejected = 3;
    public const int Unavailable = 4;
    public const int OutcomeUnknown = 5;
}
