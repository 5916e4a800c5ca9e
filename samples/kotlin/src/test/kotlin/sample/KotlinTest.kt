// SPDX-License-Identifier: Apache-2.0
package sample

import io.kvorum.api.ReplicatedKv
import io.kvorum.records.SchemaException
import io.kvorum.records.Table
import io.kvorum.testkit.KvorumTest
import java.time.Duration
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.future.await
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import org.junit.jupiter.api.Assertions.assertEquals
import org.junit.jupiter.api.Assertions.assertNull
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.assertThrows

@JvmRecord
data class Account(val id: String, val cents: Long)

fun accounts(kv: ReplicatedKv): Table<String, Account> =
    Table.builder("accounts", Account::class.java, "id", String::class.java).open(kv)

suspend fun deposit(kv: ReplicatedKv, accounts: Table<String, Account>, id: String, cents: Long) {
    kv.transactAsync { tx ->
        val old = accounts.`in`(tx)[id] ?: Account(id, 0)
        accounts.`in`(tx).put(old.copy(cents = old.cents + cents))
    }.await()
}

@JvmRecord
data class NamedAccount(val id: String, val cents: Long, val name: String? = null)

@KvorumTest
class KotlinTest(store: ReplicatedKv) {
    private val kv = store.withTimeout(Duration.ofMinutes(1))
    private val accounts = accounts(kv)

    @Test
    fun `concurrent coroutines lose no deposit`() {
        runBlocking(Dispatchers.Default) { repeat(100) { launch { deposit(kv, accounts, "ann", 1) } } }

        assertEquals(Account("ann", 100), accounts["ann"])
    }

    @Test
    fun `a new field must be declared despite its default`() {
        accounts.put(Account("ann", 1))
        val next = Table.builder("accounts", NamedAccount::class.java, "id", String::class.java)

        assertThrows<SchemaException> { next.open(kv) }
        assertEquals(NamedAccount("ann", 1), next.added("name", null).open(kv)["ann"])
    }

    @Test
    fun `a transaction refuses another dispatcher`() {
        assertThrows<IllegalStateException> {
            kv.transact { tx -> runBlocking(Dispatchers.IO) { accounts.`in`(tx).put(Account("ann", 1)) } }
        }

        assertNull(accounts["ann"])
    }

    @Test
    fun `a plain read on another dispatcher is not part of the transaction`() {
        accounts.put(Account("ann", 1))

        kv.transact { tx ->
            val read = runBlocking(Dispatchers.IO) {
                accounts["ann"]!!.also { accounts.put(Account("ann", 2)) }
            }
            accounts.`in`(tx).put(read.copy(id = "copy"))
        }

        assertEquals(Account("copy", 1), accounts["copy"])
    }
}
