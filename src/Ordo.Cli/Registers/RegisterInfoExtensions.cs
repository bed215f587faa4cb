using Ordo.Client;
using Ordo.Server.Json;
using Ordo.StateMachine;

namespace Ordo.Cli.Registers;

/// <summary>Interprets a register with the state machine's rules.</summary>
internal static class RegisterInfoExtensions
{
    public static PeriodRule GetPeriodRule(this RegisterInfo register) =>
        PeriodRule.Parse(
            register.Period == NumberPeriod.Never ? null : ApiJson.GetName(register.Period),
            register.YearStart.ToString()
        );
}
