namespace Ordo.Simulation;

/// <summary>
/// Keeps sending a command that requires the new feature level, before, during and after a rolling upgrade.
/// </summary>
internal sealed class CounterClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest() =>
        SendCommand(PickHost(), new IncrementCounterCommand(), sessionRequestId: null, (_, _, _) =>
            RetryLater(ScheduleNextRequest)
        );
}
