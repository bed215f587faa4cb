using System.Runtime.CompilerServices;

namespace Ordo.Client.Tests.Fakes;

/// <summary>Waits for the effects of background work.</summary>
internal static class Wait
{
    /// <summary>Waits until the condition is true. A failure shows the condition's source code.</summary>
    public static Task UntilTrueAsync(
        Func<bool> condition,
        [CallerArgumentExpression(nameof(condition))] string description = ""
    ) => Eventually.TrueAsync(description, condition);
}
