import java.util.List;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.*;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;

/**
 * Sends three orders in a transaction, and bills each in a transaction that also has the listener's
 * offset. The first attempt at the second order is rolled back. It runs until it is terminated.
 */
@EnableAutoConfiguration
public class SpringTransactions {
  @Autowired private KafkaTemplate<String, String> template;
  private int attempts = 0;

  public static void main(String[] args) {
    SpringApplication.run(SpringTransactions.class, args);
  }

  @KafkaListener(id = "spring-billing", topics = "spring-orders")
  public void bill(String order) {
    template.send("spring-invoices", order).join();
    if (++attempts == 2) throw new IllegalStateException("a planned failure");
  }

  @Bean
  public ApplicationRunner runner() {
    var orders = List.of("one", "two", "three");
    return args -> template.executeInTransaction(
        sender -> orders.stream().map(order -> sender.send("spring-orders", order)).toList());
  }
}
