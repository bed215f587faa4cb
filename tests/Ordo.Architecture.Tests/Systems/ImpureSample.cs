namespace Ordo.Architecture.Tests.Systems.Impure.Core;

/// <summary>What a machine must not be, for the test of the rules.</summary>
internal sealed class ImpureSample
{
    private readonly List<Func<int, long>> _clockReadingLambdas = [];

    public static int Increment(int number) => checked(number + 1);

    public void AddClockReadingLambda() => _clockReadingLambdas.Add(static number => number + DateTime.UtcNow.Ticks);

    public static IEnumerable<int> UseIterator(int number)
    {
        yield return number;
    }

    public static Dictionary<string, FileInfo[]>? UseFileInfo() => null;

    public static string UseOtherProject() => Repository.Root;

    public static async Task UseTaskAsync() => await Task.CompletedTask;

    public static Guid UseRandomGuid() => Guid.NewGuid();
}
