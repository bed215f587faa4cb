using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Ordo.Cli.Locks;
using Ordo.Client;
using Ordo.StateMachine;

namespace Ordo.Cli.Commands;

/// <summary>The <c>--fence</c> option, which makes a write conditional on holding a lock.</summary>
internal sealed class FenceOption : Option<LockFence?>
{
    public FenceOption()
        : base("--fence")
    {
        Description =
            "Write only if this fencing token still holds this lock. A command that runs under 'ordo lock' finds the "
            + $"value in {LockedCommandRunner.FenceVariable}.";
        HelpName = "NAME=TOKEN";
        CustomParser = Parse;
    }

    private static LockFence? Parse(ArgumentResult result)
    {
        var text = result.Tokens[0].Value;
        if (
            text.Split('=') is [var name, var number]
            && LockRules.ValidateName(name) is null
            && long.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var token)
            && token > 0
        )
        {
            return new LockFence(name, token);
        }

        result.AddError(
            $"--fence must be NAME=TOKEN, such as nightly=42, not '{text}'. Under 'ordo lock', pass the value of "
                + LockedCommandRunner.FenceVariable
        );
        return null;
    }
}
