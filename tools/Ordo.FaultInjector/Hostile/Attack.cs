using System.IO.Enumeration;

namespace Ordo.FaultInjector.Hostile;

/// <summary>
/// A behavior, and patterns that select the requests to send with it. A pattern may contain <c>*</c>.
/// </summary>
internal sealed record Attack(Behavior Behavior, string Role = "*", string Target = "*", string Mutation = "*")
{
    public static Attack Parse(string text)
    {
        if (
            text.Split(':') is [var name, var role, var target, var mutation]
            && Behavior.All.FirstOrDefault(behavior => behavior.Name == name) is { } behavior
        )
        {
            return new Attack(behavior, role, target, mutation);
        }

        var names = string.Join(", ", Behavior.All.Select(known => known.Name));
        throw new InvalidOperationException(
            $"Invalid attack '{text}'. Use BEHAVIOR:ROLE:TARGET:MUTATION with one of these behaviors: {names}."
        );
    }

    /// <summary>Lists the selected combinations of a role, a target and a mutation.</summary>
    public IEnumerable<Combination> Expand(Scene scene) =>
        from target in Hostile.Target.List(scene.OpenApi)
        where FileSystemName.MatchesSimpleExpression(Target, target.Name)
        from role in Roles.Hostile
        where FileSystemName.MatchesSimpleExpression(Role, role)
        from mutation in Hostile.Mutation.All
        where FileSystemName.MatchesSimpleExpression(Mutation, mutation.Name)
        select new Combination(role, target, mutation);

    public override string ToString() => $"{Behavior.Name}:{Role}:{Target}:{Mutation}";
}

internal sealed record Combination(string Role, Target Target, Mutation Mutation)
{
    /// <summary>Encodes the request, or returns null if the mutation has no effect on this target.</summary>
    public HostileRequest? Encode(Scene scene)
    {
        var payload = EncodeWith(Mutation);
        var isRedundant = Mutation != Mutation.Plain && payload.HasSameContent(EncodeWith(Mutation.Plain));
        return isRedundant ? null : new HostileRequest(Role, payload);

        Payload EncodeWith(Mutation mutation) => Target.Encode(new FieldValues(scene, Role, Target.Name, mutation));
    }

    public Attack ToAttack(Behavior behavior) => new(behavior, Role, Target.Name, Mutation.Name);
}
