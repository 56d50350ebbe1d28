namespace Shop;

public sealed record Order(int Cart, long Number, string? Email, bool IsMailed = false);

/// <summary>Stands for the database that all servers share. Each method would be one transaction.</summary>
public sealed class OrderStore
{
    private readonly Lock _transaction = new();
    private readonly Dictionary<int, Order> _orders = [];
    private readonly Dictionary<int, long> _highestTokens = [];

    /// <summary>Also records the token, so that an earlier holder cannot write between this read and the caller's write.</summary>
    public Order? FindForUpdate(int cart, long fencingToken)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        Fence(cart, fencingToken);
        return _orders.GetValueOrDefault(cart);
    }

    public void Save(Order order, long fencingToken)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        Fence(order.Cart, fencingToken);
        _orders[order.Cart] = order;
    }

    public Order? Find(int cart)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        return _orders.GetValueOrDefault(cart);
    }

    public Order[] List()
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        return [.. _orders.Values];
    }

    public void MarkMailed(int cart)
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        _orders[cart] = _orders[cart] with { IsMailed = true };
    }

    public void EraseUsedAddresses()
    {
        using Lock.Scope transaction = _transaction.EnterScope();
        foreach (Order order in List().Where(order => order.IsMailed))
        {
            _orders[order.Cart] = order with { Email = null };
        }
    }

    /// <summary>
    /// Rejects a server that stalled and lost its lock. In SQL, this statement must change one row:
    /// <c>UPDATE carts SET token = @token WHERE id = @cart AND @token >= token</c>.
    /// </summary>
    private void Fence(int cart, long fencingToken)
    {
        if (fencingToken < _highestTokens.GetValueOrDefault(cart))
        {
            throw new StaleTokenException(cart);
        }

        _highestTokens[cart] = fencingToken;
    }
}

public sealed class StaleTokenException(int cart) : Exception($"A later request has taken over the lock of cart {cart}.");
