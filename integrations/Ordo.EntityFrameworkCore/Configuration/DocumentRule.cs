using Microsoft.EntityFrameworkCore;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>What a <see cref="DocumentBuilder{TContext, TEntity}"/> has configured. Null means not set.</summary>
internal sealed class DocumentRule
{
    public Func<object, DbContext, string>? GetSequence { get; set; }

    public Func<object, DbContext, SequenceOptions>? GetOptions { get; set; }

    public Func<object, bool>? IsFinal { get; set; }

    public Func<object, object?, DbContext, CancellationToken, Task>? Chain { get; set; }

    public Func<object, DbContext, CancellationToken, Task>? OnNumbered { get; set; }
}
