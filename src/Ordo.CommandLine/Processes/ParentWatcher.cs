using System.CommandLine;

namespace Ordo.CommandLine;

/// <summary>
/// Stops a child process when its standard input closes. The parent closes it to stop the child, and the operating
/// system closes it if the parent dies.
/// </summary>
/// <remarks>
/// Linux's parent-death signal (<c>PR_SET_PDEATHSIG</c>) is not used, because it fires when the thread that started the
/// child exits, even if the parent process keeps running.
/// </remarks>
public static class ParentWatcher
{
    /// <summary>The argument that a parent appends to the command line of a child.</summary>
    public const string ExitOnStdinCloseArgument = "--exit-on-stdin-close";

    /// <summary>Creates the hidden option that a command needs in order to run as a child.</summary>
    public static Option<bool> CreateExitOnStdinCloseOption() => new(ExitOnStdinCloseArgument) { Hidden = true };

    /// <summary>
    /// Returns a token that is canceled when standard input closes. If <paramref name="isEnabled"/> is false, the token
    /// is never canceled.
    /// </summary>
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
