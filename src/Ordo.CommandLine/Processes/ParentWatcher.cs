using System.CommandLine;

namespace Ordo.CommandLine;

/// <summary>
/// Ties a child to its parent: the parent, or the system when it is gone, closes the child's standard input to end it.
/// </summary>
/// <remarks>A parent-death signal would depend on the thread that started the child.</remarks>
public static class ParentWatcher
{
    private const string ExitOnStdinCloseOptionName = "--exit-on-stdin-close";

    /// <summary>What a parent adds to the words of a child.</summary>
    public static string ExitOnStdinCloseArgument => ExitOnStdinCloseOptionName;

    /// <summary>The option of a verb that may be a child; no help text shows it.</summary>
    public static Option<bool> CreateExitOnStdinCloseOption() => new(ExitOnStdinCloseOptionName) { Hidden = true };

    /// <summary>Cancelled when the standard input ends; never when that is not asked for.</summary>
    public static CancellationToken CreateStdinClosedToken(bool isEnabled)
    {
        if (!isEnabled)
        {
            return CancellationToken.None;
        }

        var inputClosed = new CancellationTokenSource();
        new Thread(() => WaitForStandardInputToClose(inputClosed))
        {
            IsBackground = true,
            Name = "ordo-parent",
        }.Start();
        return inputClosed.Token;
    }

    private static void WaitForStandardInputToClose(CancellationTokenSource inputClosed)
    {
        using var input = Console.OpenStandardInput();
        Span<byte> ignored = stackalloc byte[64];
        while (input.Read(ignored) > 0) { }

        inputClosed.Cancel();
    }
}
