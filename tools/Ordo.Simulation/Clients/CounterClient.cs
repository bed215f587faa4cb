namespace Ordo.Simulation;

/// <summary>
/// Keeps incrementing the test counter before, during and after a rolling upgrade. Only upgraded members support the
/// increment command.
/// </summary>
internal sealed class CounterClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    protected override void SendNextRequest() =>
        SendCommand(PickHost(), new IncrementCounterCommand(), sessionRequestId: null, (_, _, _) =>
            RetryLater(ScheduleNextRequest)
        );
}
